package io.escrowmq.protocol.remoting.wire;

import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Builds the offset message id of the Apache RocketMQ remoting protocol: the advertised host and
 * port and the store position, in upper-case hex. Clients parse the position back out of the id.
 */
public final class OffsetMessageId {
  /** The number of digits of a 32-bit number. */
  private static final int INT_DIGITS = 8;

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

  /** Writes the eight digits of a number at once, each computed in its own byte of a word. */
  private static void putDigits(byte[] text, int at, int number) {
    long digits = Integer.toUnsignedLong(number);
    digits = (digits | digits << 16) & 0x0000FFFF0000FFFFL;
    digits = (digits | digits << 8) & 0x00FF00FF00FF00FFL;
    digits = (digits | digits << 4) & 0x0F0F0F0F0F0F0F0FL;
    // Adding 6 carries into bit 4 exactly for the digits from 10, which become letters.
    long letters = ((digits + 0x0606060606060606L) >>> 4) & 0x0101010101010101L;
    BigEndian.putLong(text, at, digits + 0x3030303030303030L + letters * ('A' - '9' - 1));
  }
}
