package io.escrowmq.sql.script;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.streams.WindowGrid.Length;
import java.time.Duration;
import java.util.Set;
import org.apache.calcite.runtime.CalciteContextException;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlIntervalLiteral;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.type.SqlTypeName;

/** Reads the constant durations of watermarks, windows and patterns. */
public final class IntervalLiterals {
  static final long MAX_MS = Duration.ofDays(3_650).toMillis();

  private IntervalLiterals() {}

  /** Reads the size, step or offset of windows: an interval of any unit, or a sum of two. */
  public static Length length(SqlNode node) {
    if (node instanceof SqlCall call
        && call.isA(Set.of(SqlKind.PLUS, SqlKind.MINUS, SqlKind.MINUS_PREFIX))) {
      Length left = call.operandCount() == 1 ? Length.ZERO : literalLength(call.operand(0));
      Length right = literalLength(call.operand(call.operandCount() - 1));
      int sign = call.getKind() == SqlKind.PLUS ? 1 : -1;
      return new Length(
          left.months() + sign * right.months(), left.millis() + sign * right.millis());
    }
    return literalLength(node);
  }

  private static Length literalLength(SqlNode node) {
    if (!(node instanceof SqlIntervalLiteral literal)) {
      throw ScriptPosition.of(node)
          .refuse(
              "expected a constant interval, such as INTERVAL '5' MINUTE or INTERVAL '1' MONTH");
    }
    if (SqlTypeName.DAY_INTERVAL_TYPES.contains(literal.getTypeName())) {
      return new Length(0, signedMillis(literal));
    }
    int[] parts = parts(literal);
    return Length.ofMonths(parts[0] * (int) Math.min(Integer.MAX_VALUE, parts[1] * 12L + parts[2]));
  }

  public static long millis(SqlNode node, long minMs) {
    if (!(node instanceof SqlIntervalLiteral literal)
        || !SqlTypeName.DAY_INTERVAL_TYPES.contains(literal.getTypeName())) {
      throw ScriptPosition.of(node)
          .refuse(
              "expected a constant interval in SECOND, MINUTE, HOUR or DAY, such as INTERVAL '5' MINUTE");
    }
    long millis = signedMillis(literal);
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

  private static long signedMillis(SqlIntervalLiteral literal) {
    requireWholeMillis(literal);
    int[] parts = parts(literal);
    return parts[0]
        * Duration.ofDays(parts[1])
            .plusHours(parts[2])
            .plusMinutes(parts[3])
            .plusSeconds(parts[4])
            .plusMillis(parts[5])
            .toMillis();
  }

  /**
   * Returns the sign (1 or -1), followed by the years and months, or by the days, hours, minutes,
   * seconds and milliseconds.
   */
  private static int[] parts(SqlIntervalLiteral node) {
    SqlIntervalLiteral.IntervalValue value =
        node.getValueAs(SqlIntervalLiteral.IntervalValue.class);
    try {
      int[] parts =
          value
              .getIntervalQualifier()
              .evaluateIntervalLiteral(
                  value.getIntervalLiteral(),
                  node.getParserPosition(),
                  SqlTypes.FACTORY.getTypeSystem());
      parts[0] *= value.getSign();
      return parts;
    } catch (CalciteContextException e) {
      throw ScriptPosition.of(node)
          .refuse(
              "the interval is malformed; write it like INTERVAL '5' MINUTE or INTERVAL '0.5' SECOND");
    }
  }
}
