package io.escrowmq.server.files;

import io.escrowmq.codec.TextFileReader;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.util.unit.DataSize;

/**
 * Parses human-readable sizes such as {@code 64KB}, {@code 16 MB} and {@code 10GiB}. All units are
 * powers of 1024.
 */
public final class SizeParser {

  private static final Pattern SIZE = Pattern.compile("\\+?(\\d+)\\s*(?:B|([KMGT])I?B?)");

  private SizeParser() {}

  /**
   * Parses a size into bytes. Case and whitespace are ignored.
   *
   * @throws IllegalArgumentException if the text is not a size, or a number other than 0 has no
   *     unit; the message lists the units
   */
  public static long parse(String text) {
    String plain = TextFileReader.strip(text).toUpperCase(Locale.ROOT);
    if (plain.matches("0+")) {
      return 0;
    }
    if (plain.matches("[+-]?\\d+")) {
      throw new IllegalArgumentException(
          "'%1$s' has no unit: write %1$sB, %1$sKB, %1$sMB, %1$sGB or %1$sTB".formatted(plain));
    }
    Matcher size = SIZE.matcher(plain);
    if (size.matches()) {
      try {
        return DataSize.parse(size.replaceFirst("$1$2B")).toBytes();
      } catch (IllegalArgumentException _) {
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
