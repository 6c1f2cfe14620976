package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.OptionalLong;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rex.RexNode;
import org.jspecify.annotations.Nullable;

/** Evaluates the operands of a query that must be constants, such as offsets and time bounds. */
final class ConstantOperands {

  /**
   * The largest absolute value of a constant, which is small enough that sums of constants cannot
   * overflow.
   */
  private static final long MAX_MAGNITUDE = 1_000_000_000_000_000L;

  private ConstantOperands() {}

  /**
   * Returns an integer, or an interval in milliseconds; empty if the expression is not a constant
   * of that kind.
   */
  static OptionalLong valueOf(
      @Nullable RexNode expression, ValueKind kind, ExpressionCompiler expressions) {
    if (expression == null
        || ValueKind.of(expression.getType()) != kind
        || !RelOptUtil.InputFinder.bits(expression).isEmpty()) {
      return OptionalLong.empty();
    }
    try {
      return expressions.compile(expression).evaluate(Row.of()) instanceof Long value
              && value >= -MAX_MAGNITUDE
              && value <= MAX_MAGNITUDE
          ? OptionalLong.of(value)
          : OptionalLong.empty();
    } catch (RowException e) {
      throw ScriptPosition.of(expression)
          .refuse("this constant cannot be computed: " + e.getMessage());
    }
  }
}
