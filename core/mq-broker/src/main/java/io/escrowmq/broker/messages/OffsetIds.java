package io.escrowmq.broker.messages;

import java.net.InetSocketAddress;
import java.util.HexFormat;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * The message ids that RocketMQ calls offset ids: host, port and position in upper-case hexadecimal
 * (source: Apache RocketMQ 4.x/5.x remoting protocol).
 */
public final class OffsetIds {

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  /** Address (4 or 16 bytes), port (4 bytes) and position (8 bytes) in hexadecimal digits. */
  private static final Pattern FORMAT = Pattern.compile("[0-9A-Fa-f]{32}|[0-9A-Fa-f]{56}");

  private static final int POSITION_DIGITS = 16;
  private static final int PORT_DIGITS = 8;

  private OffsetIds() {}

  /** Returns the position in an offset id; empty if the text has another format. */
  public static OptionalLong positionOf(String id) {
    return FORMAT.matcher(id).matches()
        ? OptionalLong.of(
            HexFormat.fromHexDigitsToLong(id, id.length() - POSITION_DIGITS, id.length()))
        : OptionalLong.empty();
  }

  /** Whether the text has the format of an offset id with a valid port, unlike most unique ids. */
  public static boolean isOffsetId(String text) {
    return FORMAT.matcher(text).matches()
        && text.startsWith("0000", text.length() - POSITION_DIGITS - PORT_DIGITS);
  }

  public static String of(InetSocketAddress storeHost, long position) {
    return HEX.formatHex(storeHost.getAddress().getAddress())
        + HEX.toHexDigits(storeHost.getPort())
        + HEX.toHexDigits(position);
  }
}
