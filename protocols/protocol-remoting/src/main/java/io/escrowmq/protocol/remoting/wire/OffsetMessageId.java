package io.escrowmq.protocol.remoting.wire;

import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;

/**
 * Builds the offset message id of the Apache RocketMQ remoting protocol: the advertised host and
 * port and the store position, in upper-case hex. Clients parse the position back out of the id.
 */
public final class OffsetMessageId {
  /** The number of hexadecimal digits of a 32-bit number. */
  private static final int INT_DIGITS = 8;

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private OffsetMessageId() {}

  public static String of(InetSocketAddress host, long position) {
    return joined(host, List.of(position));
  }

  /** Returns the ids of the positions, separated by commas. */
  public static String joined(InetSocketAddress host, List<Long> positions) {
    if (positions.isEmpty()) {
      return "";
    }
    byte[] address = host.getAddress().getAddress();
    int hostDigits = 2 * address.length + INT_DIGITS;
    int stride = hostDigits + 2 * INT_DIGITS + 1;
    byte[] text = new byte[positions.size() * stride - 1];
    for (int i = 0; i < address.length; i += Integer.BYTES) {
      putDigits(text, 2 * i, BigEndian.getInt(address, i));
    }
    putDigits(text, 2 * address.length, host.getPort());
    int at = 0;
    for (long position : positions) {
      if (at > 0) {
        text[at - 1] = ',';
        System.arraycopy(text, 0, text, at, hostDigits);
      }
      putDigits(text, at + hostDigits, (int) (position >>> Integer.SIZE));
      putDigits(text, at + hostDigits + INT_DIGITS, (int) position);
      at += stride;
    }
    return new String(text, StandardCharsets.ISO_8859_1);
  }

  /**
   * Writes the number as eight hexadecimal digits at index {@code at}, without allocating a string.
   */
  private static void putDigits(byte[] text, int at, int number) {
    for (int i = 0; i < INT_DIGITS; i++) {
      text[at + i] = (byte) HEX.toLowHexDigit(number >>> 4 * (INT_DIGITS - 1 - i));
    }
  }
}
