package io.escrowmq.device.topics.rows;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.device.topics.messages.Envelope;
import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.storage.Bytes;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;

/**
 * What is sent for a client that vanishes.
 *
 * @param from the client's address, for its rights
 * @param login tells the secret with which it had logged in from others; 0 if it had none
 * @param delaySeconds how long after the connection's end
 */
public record WillRow(InetAddress from, long login, long delaySeconds, Publication message) {

  private static final int FORMAT = 1;

  /** The {@link #login} of a user, for the row with this key. */
  public static long loginOf(Principal user, Bytes key) {
    return ByteBuffer.wrap(user.keyed("HmacSHA256").doFinal(key.toArray())).getLong();
  }

  /** The value of its row. */
  public Bytes value() {
    byte[] payload = new byte[message.payload().remaining()];
    message.payload().duplicate().get(payload);
    ByteWriter out = new ByteWriter().int8(FORMAT).bytes16(from.getAddress());
    out.int64(login).int32(delaySeconds).text16(message.path()).bytes16(payload);
    return Bytes.wrap(
        new Envelope(message.qos(), message.retain(), 0, message.extras()).write(out).toArray());
  }

  /** What a row says. */
  public static WillRow of(Bytes value) {
    ByteReader in = ByteReader.ofRow("a will", value.toArray());
    DeviceTable.WILLS.requireFormat(in.uint8(), FORMAT);
    InetAddress from = address(in.bytes16());
    long login = in.int64();
    long delaySeconds = in.uint32();
    String path = in.text16();
    ByteBuffer payload = ByteBuffer.wrap(in.bytes16());
    Envelope rest = Envelope.read(in);
    return new WillRow(
        from,
        login,
        delaySeconds,
        new Publication(path, payload, rest.qos(), rest.retain(), rest.extras()));
  }

  private static InetAddress address(byte[] bytes) {
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("a will has an address of " + bytes.length + " bytes", e);
    }
  }
}
