package io.escrowmq.server.rest;

import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Formats the rows and fields of CSV exports. */
public final class CsvFormat {

  /**
   * Matches the start of a spreadsheet formula, also in full-width characters and after whitespace.
   */
  private static final Pattern FORMULA =
      Pattern.compile("\\s*[=+@\\-\uFF1D\uFF0B\uFF20\uFF0D]|[\\t\\r\\n]");

  private CsvFormat() {}

  /** Joins {@link #quoted} fields into a CSV row. */
  public static String row(Stream<String> fields) {
    return fields.collect(Collectors.joining(",", "", "\r\n"));
  }

  /**
   * Formats a field according to RFC 4180. Text that a spreadsheet would treat as a formula gets a
   * leading apostrophe, because users choose keys and reasons.
   */
  public static String quoted(@Nullable Object value) {
    String text = Objects.toString(value, "");
    if (value instanceof String && FORMULA.matcher(text).lookingAt()) {
      text = "'" + text;
    }
    boolean plain = text.chars().noneMatch(c -> c == ',' || c == '"' || c < ' ');
    return plain ? text : '"' + text.replace("\"", "\"\"") + '"';
  }
}
