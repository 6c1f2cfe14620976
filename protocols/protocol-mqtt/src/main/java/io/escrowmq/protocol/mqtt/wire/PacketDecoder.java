package io.escrowmq.protocol.mqtt.wire;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.Optional;

/**
 * Decodes one client's bytes into packets. A packet's length is checked before its bytes are
 * buffered.
 */
public final class PacketDecoder extends ByteToMessageDecoder {

  /** The maximum size of a CONNECT, which arrives before authentication. */
  public static final int MAX_CONNECT_BYTES = 64 * 1024;

  private static final int CONNECT = 0x10;

  private final int maxBytes;
  private MqttVersion version = MqttVersion.V3_1_1;
  private boolean connected;
  private boolean broken;
  private long packets;

  /** Creates a decoder with the given maximum packet size. */
  public PacketDecoder(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Returns the number of packets decoded so far. */
  public long packets() {
    return packets;
  }

  /** Returns the number of buffered bytes of the next packet. */
  public int unfinishedBytes() {
    return actualReadableBytes();
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    try {
      if (!broken) {
        next(in).ifPresent(out::add);
      }
    } catch (MqttException e) {
      broken = true;
      out.add(new MqttPacket.Malformed(version, e));
    }
    if (broken) {
      in.skipBytes(in.readableBytes());
    }
  }

  private Optional<MqttPacket> next(ByteBuf in) {
    int start = in.readerIndex();
    int first = in.readUnsignedByte();
    if (!connected && first != CONNECT) {
      throw MqttException.protocol("the first packet is not a CONNECT");
    }
    int length = PacketFieldReader.varInt(in);
    int limit = connected ? maxBytes : MAX_CONNECT_BYTES;
    int whole = in.readerIndex() - start + length;
    if (whole > limit) {
      throw new MqttException(
          ReasonCode.PACKET_TOO_LARGE, "a packet has " + whole + " bytes, the limit is " + limit);
    }
    if (length < 0 || in.readableBytes() < length) {
      in.readerIndex(start);
      return Optional.empty();
    }
    PacketFieldReader packetFieldReader = new PacketFieldReader(in.readSlice(length));
    packets++;
    if (connected) {
      return Optional.of(new PacketReader(version).read(first, packetFieldReader));
    }
    connected = true;
    version = ConnectReader.version(packetFieldReader);
    return Optional.of(ConnectReader.read(version, packetFieldReader));
  }
}
