package io.escrowmq.server.files;

import io.escrowmq.codec.TextFileReader;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses human-readable sizes such as {@code 64KB}, {@code 16 MB} and {@code 10GiB}. All units are
 * powers of 1024.
 */
public final class SizeParser {

  private static final Pattern SIZE = Pattern.compile("\\+?(\\d+)\\s*(?:b|([kmgt])(?:i?b?))");
  private static final String POWERS = "kmgt";

  private SizeParser() {}

  /**
   * Parses a size into bytes. Case and whitespace are ignored.
   *
   * @throws IllegalArgumentException if the text is not a size, or a number other than 0 has no
   *     unit; the message lists the units
   */
  public static long parse(String text) {
    String plain = TextFileReader.strip(text).toLowerCase(Locale.ROOT);
    if (plain.matches("0+")) {
      return 0;
    }
    if (plain.matches("[+-]?\\d+")) {
      throw new IllegalArgumentException(
          "'%1$s' has no unit: write %1$sB, %1$sKB, %1$sMB, %1$sGB or %1$sTB".formatted(plain));
    }
    Matcher size = SIZE.matcher(plain);
    if (size.matches()) {
      int power = size.group(2) == null ? 0 : 1 + POWERS.indexOf(size.group(2));
      try {
        return Math.multiplyExact(Long.parseLong(size.group(1)), 1L << (10 * power));
      } catch (ArithmeticException | NumberFormatException _) {
        throw new IllegalArgumentException("'" + text + "' is too large");
      }
    }
    throw new IllegalArgumentException(
        "'"
            + text
            + "' is not a size: write a whole number followed by B, KB, MB, GB or TB, for"
            + " example 64MB");
  }
}
