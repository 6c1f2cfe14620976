package io.escrowmq.spi.protocol.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/** Splits device paths into levels, and encodes a level as a topic or group name. Stateless. */
public final class PathLevels {

  /** The wildcard for a single level. */
  public static final String ONE = "+";

  /** The wildcard for zero or more levels, at the end of a filter. */
  public static final String ALL = "#";

  /**
   * The encoding of an empty level, because a topic name cannot be empty. No other level has this
   * encoding.
   */
  public static final String EMPTY_NAME = "%00";

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private PathLevels() {}

  /** Splits a path or filter into levels. There is at least one level, and a level may be empty. */
  public static List<String> of(String path) {
    return Arrays.asList(path.split("/", -1));
  }

  /** Percent-encodes the characters that names do not allow, for example a dot as {@code %2E}. */
  public static String toName(String level) {
    if (level.isEmpty()) {
      return EMPTY_NAME;
    }
    StringBuilder name = new StringBuilder(level.length());
    for (byte next : level.getBytes(UTF_8)) {
      if (next > 0 && (Character.isLetterOrDigit(next) || "_-|".indexOf(next) >= 0)) {
        name.append((char) next);
      } else {
        name.append('%').append(HEX.toHexDigits(next));
      }
    }
    return name.toString();
  }
}
