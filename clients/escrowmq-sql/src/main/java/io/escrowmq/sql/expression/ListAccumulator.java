package io.escrowmq.sql.expression;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Computes LISTAGG from a list of entries in time order. An entry is a row of the event time, the
 * value, and the separator that precedes the value.
 */
final class ListAccumulator {
  static final int MAX_VALUES = 1_000;

  /**
   * With up to three bytes for a character, the state stays below the streams library's 256 KiB.
   */
  static final int MAX_LENGTH = 65_536;

  private static final int VALUE = 1;
  private static final int SEPARATOR = 2;

  private ListAccumulator() {}

  /** Takes a string, or a row of a string and its separator. */
  static List<Row> of(Object arguments, Object time, ScriptPosition position) {
    return bounded(
        List.of(Row.of(time).concat(arguments instanceof Row both ? both : Row.of(arguments, ","))),
        position);
  }

  static List<Row> merge(
      List<?> earlier, List<?> later, boolean distinct, ScriptPosition position) {
    List<Row> entries = new ArrayList<>(earlier.size() + later.size());
    earlier.forEach(it -> entries.add((Row) it));
    later.forEach(it -> entries.add((Row) it));
    entries.sort(AggregateFunction.BY_TIME);
    if (distinct) {
      Set<String> seen = new HashSet<>();
      entries.removeIf(it -> !seen.add(text(it, VALUE)));
    }
    return bounded(entries, position);
  }

  private static List<Row> bounded(List<Row> entries, ScriptPosition position) {
    long length =
        entries.stream()
                .mapToLong(it -> (long) text(it, VALUE).length() + text(it, SEPARATOR).length())
                .sum()
            - text(entries.get(0), SEPARATOR).length();
    if (entries.size() > MAX_VALUES || length > MAX_LENGTH) {
      throw new RowException(
          position
              + ": LISTAGG has more than "
              + MAX_VALUES
              + " values or "
              + MAX_LENGTH
              + " characters in one group; use smaller groups or windows, DISTINCT or FILTER");
    }
    return entries;
  }

  static String result(List<?> entries) {
    StringBuilder joined = new StringBuilder();
    entries.forEach(it -> joined.append(text(it, SEPARATOR)).append(text(it, VALUE)));
    return joined.substring(text(entries.get(0), SEPARATOR).length());
  }

  private static String text(Object entry, int index) {
    return (String) requireNonNull(((Row) entry).get(index));
  }
}
