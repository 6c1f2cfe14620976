package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlKind;
import org.jspecify.annotations.Nullable;

/**
 * The bounds that an interval join's condition sets on the right row's event time minus the left
 * row's event time. Both bounds are inclusive.
 */
record TimeBounds(int leftColumn, int rightColumn, long fromMs, long toMs) {

  /** A column of the joined row plus a constant. */
  private record ShiftedColumn(int index, long shiftMs) {}

  /**
   * Returns the bounds for the first pair of a left and a right event-time column whose difference
   * the condition limits in both directions.
   */
  static Optional<TimeBounds> find(
      JoinCondition condition, Relation left, Relation right, ExpressionCompiler expressions) {
    Map<List<Integer>, TimeBounds> byColumns = new LinkedHashMap<>();
    for (RexNode conjunct : condition.conjuncts()) {
      of(conjunct, condition.leftWidth(), expressions)
          .filter(it ->
              left.columns().get(it.leftColumn).isEventTime()
                  && right.columns().get(it.rightColumn).isEventTime())
          .ifPresent(it ->
              byColumns.merge(List.of(it.leftColumn, it.rightColumn), it, TimeBounds::intersect));
    }
    return byColumns.values().stream()
        .filter(it -> it.fromMs != Long.MIN_VALUE && it.toMs != Long.MAX_VALUE)
        .findFirst();
  }

  private TimeBounds intersect(TimeBounds other) {
    return new TimeBounds(
        leftColumn, rightColumn, Math.max(fromMs, other.fromMs), Math.min(toMs, other.toMs));
  }

  private static Optional<TimeBounds> of(
      RexNode conjunct, int leftWidth, ExpressionCompiler expressions) {
    if (!conjunct.isA(SqlKind.BINARY_COMPARISON)) {
      return Optional.empty();
    }
    ShiftedColumn first = shifted(((RexCall) conjunct).getOperands().get(0), expressions);
    ShiftedColumn second = shifted(((RexCall) conjunct).getOperands().get(1), expressions);
    if (first == null
        || second == null
        || (first.index < leftWidth) == (second.index < leftWidth)) {
      return Optional.empty();
    }
    // Two finer times can differ within one millisecond. The join's condition compares them
    // exactly.
    long stepMs =
        ((RexCall) conjunct)
                .getOperands().stream().anyMatch(it -> SqlTypes.isFinerThanMillis(it.getType()))
            ? 0
            : 1;
    return Optional.of(
        first.index < leftWidth
            ? comparing(second, conjunct.getKind().reverse(), first, leftWidth, stepMs)
            : comparing(first, conjunct.getKind(), second, leftWidth, stepMs));
  }

  private static TimeBounds comparing(
      ShiftedColumn right, SqlKind comparison, ShiftedColumn left, int leftWidth, long stepMs) {
    long differenceMs = left.shiftMs - right.shiftMs;
    long fromMs =
        switch (comparison) {
          case EQUALS, GREATER_THAN_OR_EQUAL -> differenceMs;
          case GREATER_THAN -> differenceMs + stepMs;
          default -> Long.MIN_VALUE;
        };
    long toMs =
        switch (comparison) {
          case EQUALS, LESS_THAN_OR_EQUAL -> differenceMs;
          case LESS_THAN -> differenceMs - stepMs;
          default -> Long.MAX_VALUE;
        };
    return new TimeBounds(left.index, right.index - leftWidth, fromMs, toMs);
  }

  private static @Nullable ShiftedColumn shifted(
      RexNode expression, ExpressionCompiler expressions) {
    if (expression instanceof RexInputRef column) {
      return new ShiftedColumn(column.getIndex(), 0);
    }
    if (!expression.isA(Set.of(SqlKind.PLUS, SqlKind.MINUS))) {
      return null;
    }
    List<RexNode> operands = ((RexCall) expression).getOperands();
    int time = ValueKind.of(operands.get(0).getType()).isTime() ? 0 : 1;
    ShiftedColumn column = shifted(operands.get(time), expressions);
    OptionalLong intervalMs =
        ConstantOperands.valueOf(operands.get(1 - time), ValueKind.INTERVAL, expressions);
    if (column == null || intervalMs.isEmpty()) {
      return null;
    }
    return new ShiftedColumn(
        column.index,
        column.shiftMs + (expression.isA(SqlKind.PLUS) ? 1 : -1) * intervalMs.getAsLong());
  }
}
