package io.escrowmq.sql.script;

import io.escrowmq.sql.row.SqlTypes;
import java.time.Duration;
import org.apache.calcite.runtime.CalciteContextException;
import org.apache.calcite.sql.SqlIntervalLiteral;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.type.SqlTypeName;

/** Reads the constant durations of watermarks, windows and patterns. */
public final class IntervalLiterals {
  static final long MAX_MS = Duration.ofDays(3_650).toMillis();

  private IntervalLiterals() {}

  public static long millis(SqlNode node, long minMs) {
    if (!(node instanceof SqlIntervalLiteral literal)
        || !SqlTypeName.DAY_INTERVAL_TYPES.contains(literal.getTypeName())) {
      throw ScriptPosition.of(node)
          .refuse(
              "expected a constant interval in SECOND, MINUTE, HOUR or DAY, such as INTERVAL '5' MINUTE");
    }
    requireWholeMillis(literal);
    SqlIntervalLiteral.IntervalValue value =
        literal.getValueAs(SqlIntervalLiteral.IntervalValue.class);
    long millis = value.getSign() * unsignedMillis(value, node);
    if (millis < minMs || millis > MAX_MS) {
      throw ScriptPosition.of(node)
          .refuse("the interval must be from " + minMs + " ms to ten years");
    }
    return millis;
  }

  /**
   * Rejects an interval that has fractions of a millisecond, because Calcite would silently drop
   * them.
   */
  public static void requireWholeMillis(SqlIntervalLiteral literal) {
    if (literal
        .getValueAs(SqlIntervalLiteral.IntervalValue.class)
        .getIntervalLiteral()
        .matches("[^.]*\\.\\d{3}0*[1-9].*")) {
      throw ScriptPosition.of(literal)
          .refuse(
              "times have millisecond precision; give the interval at most three decimal places");
    }
  }

  private static long unsignedMillis(SqlIntervalLiteral.IntervalValue value, SqlNode node) {
    try {
      // The array has the sign that is written inside the quotes (1 or -1), and then the days,
      // hours, minutes, seconds and milliseconds.
      int[] parts =
          value
              .getIntervalQualifier()
              .evaluateIntervalLiteral(
                  value.getIntervalLiteral(),
                  node.getParserPosition(),
                  SqlTypes.FACTORY.getTypeSystem());
      return parts[0]
          * Duration.ofDays(parts[1])
              .plusHours(parts[2])
              .plusMinutes(parts[3])
              .plusSeconds(parts[4])
              .plusMillis(parts[5])
              .toMillis();
    } catch (CalciteContextException e) {
      throw ScriptPosition.of(node)
          .refuse(
              "the interval is malformed; write it like INTERVAL '5' MINUTE or INTERVAL '0.5' SECOND");
    }
  }
}
