package io.escrowmq.sql.expression;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Set;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.SqlKind;
import org.jspecify.annotations.Nullable;

/**
 * Computes variances and standard deviations from a row of the count, the sum and the sum of
 * squares. The sums are exact decimals, also for DOUBLE values, so large values with a small spread
 * lose no digits, and the order of the values has no effect.
 */
final class VarianceAccumulator {
  static final Set<SqlKind> KINDS =
      Set.of(SqlKind.VAR_POP, SqlKind.VAR_SAMP, SqlKind.STDDEV_POP, SqlKind.STDDEV_SAMP);

  private static final MathContext WORKING_PRECISION =
      new MathContext(2 * SqlTypes.MAX_PRECISION + 4, RoundingMode.DOWN);
  private static final int MAX_DOUBLE_DIGITS = 308;

  private VarianceAccumulator() {}

  static Row of(Object value) {
    BigDecimal number = SqlValues.toDecimal(value);
    return Row.of(1L, number, number.multiply(number));
  }

  /**
   * Throws {@link IllegalArgumentException} if the result would overflow, so that the input row
   * fails instead of a later read.
   */
  static Row merge(Row earlier, Row later, SqlKind kind, RelDataType type) {
    BigDecimal squares = decimal(earlier, 2).add(decimal(later, 2));
    Row merged =
        Row.of(
            earlier.getLong(0) + later.getLong(0),
            decimal(earlier, 1).add(decimal(later, 1)),
            squares);
    // A variance is at most the sum of squares, so ordinary values need no division here.
    int maxDigits =
        ValueKind.of(type) == ValueKind.DOUBLE
            ? MAX_DOUBLE_DIGITS
            : type.getPrecision() - type.getScale();
    if (squares.precision() - squares.scale() >= maxDigits) {
      result(merged, kind, type);
    }
    return merged;
  }

  static @Nullable Object result(Row sums, SqlKind kind, RelDataType type) {
    BigDecimal count = BigDecimal.valueOf(sums.getLong(0));
    BigDecimal divisor =
        kind == SqlKind.VAR_POP || kind == SqlKind.STDDEV_POP
            ? count
            : count.subtract(BigDecimal.ONE);
    if (divisor.signum() == 0) {
      return null;
    }
    BigDecimal variance =
        decimal(sums, 2)
            .multiply(count)
            .subtract(decimal(sums, 1).pow(2))
            .divide(count.multiply(divisor), WORKING_PRECISION);
    BigDecimal result =
        kind == SqlKind.VAR_POP || kind == SqlKind.VAR_SAMP
            ? variance
            : variance.sqrt(WORKING_PRECISION);
    return ValueKind.of(type) == ValueKind.DOUBLE
        ? SqlValues.finite(result.doubleValue())
        : SqlValues.rounded(result, type);
  }

  private static BigDecimal decimal(Row sums, int index) {
    return (BigDecimal) requireNonNull(sums.get(index));
  }
}
