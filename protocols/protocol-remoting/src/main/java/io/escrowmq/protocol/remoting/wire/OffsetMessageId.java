package io.escrowmq.protocol.remoting.wire;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Builds the offset message id of the Apache RocketMQ remoting protocol: the advertised host and
 * port and the store position, in upper-case hex. Clients parse the position back out of the id.
 */
public final class OffsetMessageId {
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private OffsetMessageId() {}

  public static String of(InetSocketAddress host, long position) {
    byte[] address = host.getAddress().getAddress();
    ByteBuffer id = ByteBuffer.allocate(address.length + Integer.BYTES + Long.BYTES);
    id.put(address).putInt(host.getPort()).putLong(position);
    return HEX.formatHex(id.array());
  }
}
