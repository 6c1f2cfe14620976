package io.escrowmq.protocol.http.shard;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.http.api.routing.PeerJson;
import io.escrowmq.spi.storage.Message;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Writes and reads a value of a call between servers. */
public record WireCodec<T>(BiConsumer<T, ByteWriter> writer, Function<ByteReader, T> reader) {

  /** Returns the JSON codec of a type. */
  static <T> WireCodec<T> json(Class<T> type) {
    return new WireCodec<>(
        (value, out) -> out.bytes(PeerJson.write(value)), in -> PeerJson.read(in.bytes(), type));
  }

  /** Returns the codec for lists of these values. */
  WireCodec<List<T>> list() {
    return new WireCodec<>((values, out) -> out.list(values, writer), in -> in.list(reader));
  }

  /** Writes an IP address and a port. */
  public static void writeAddress(InetSocketAddress address, ByteWriter out) {
    out.bytes(address.getAddress().getAddress()).int16(address.getPort());
  }

  public static InetSocketAddress readAddress(ByteReader in) {
    try {
      return new InetSocketAddress(InetAddress.getByAddress(in.bytes()), in.uint16());
    } catch (UnknownHostException e) {
      throw in.malformed("an address is invalid: " + e.getMessage());
    }
  }

  static byte[] bytesOf(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  static Message readMessage(ByteReader in) {
    return Message.wrap(ByteBuffer.wrap(in.bytes()));
  }
}
