package io.escrowmq.protocol.mqtt.wire;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.Optional;

/**
 * Decodes one client's bytes into packets. A packet's length is checked before its bytes are buffered.
 */
public final class PacketDecoder extends ByteToMessageDecoder {

  /**
   * The maximum size of a CONNECT, which arrives before authentication.
   */
  public static final int MOST_CONNECT_BYTES = 64 * 1024;

  private static final int CONNECT = 0x10;

  private final int mostBytes;
  private Version version = Version.V3_1_1;
  private boolean connected;
  private boolean broken;
  private long packets;

  /**
   * Creates a decoder with the given maximum packet size.
   */
  public PacketDecoder(int mostBytes) {
    this.mostBytes = mostBytes;
  }

  /**
   * Returns the number of packets decoded so far.
   */
  public long packets() {
    return packets;
  }

  /**
   * Returns the number of buffered bytes of the next packet.
   */
  public int unfinishedBytes() {
    return actualReadableBytes();
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    try {
      if (!broken) {
        next(in).ifPresent(out::add);
      }
    } catch (Violation e) {
      broken = true;
      out.add(new Packet.Broken(version, e));
    }
    if (broken) {
      in.skipBytes(in.readableBytes());
    }
  }

  private Optional<Packet> next(ByteBuf in) {
    int start = in.readerIndex();
    int first = in.readUnsignedByte();
    if (!connected && first != CONNECT) {
      throw Violation.protocol("the first packet is not a CONNECT");
    }
    int length = Fields.variable(in);
    int most = connected ? mostBytes : MOST_CONNECT_BYTES;
    int whole = in.readerIndex() - start + length;
    if (whole > most) {
      throw new Violation(
          Reason.PACKET_TOO_LARGE, "a packet has " + whole + " bytes, the limit is " + most);
    }
    if (length < 0 || in.readableBytes() < length) {
      in.readerIndex(start);
      return Optional.empty();
    }
    Fields fields = new Fields(in.readSlice(length));
    packets++;
    if (connected) {
      return Optional.of(new PacketReader(version).read(first, fields));
    }
    connected = true;
    version = ConnectReader.version(fields);
    return Optional.of(ConnectReader.read(version, fields));
  }
}
