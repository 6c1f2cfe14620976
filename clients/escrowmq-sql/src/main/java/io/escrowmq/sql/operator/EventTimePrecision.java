package io.escrowmq.sql.operator;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptPosition;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Aggregate;
import org.apache.calcite.rel.core.Snapshot;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * Handles event times that are finer than a millisecond, which is the streams library's unit of
 * time. An operation either reads the time's column or is refused.
 */
final class EventTimePrecision {
  private EventTimePrecision() {}

  static void requireMillis(RelDataType time, String operation) {
    if (SqlTypes.isFinerThanMillis(time)) {
      throw ScriptPosition.UNKNOWN.refuse(
          operation
              + " counts event time in milliseconds, but the WATERMARK column is a "
              + SqlTypes.name(time)
              + "; add a column such as ts_ms AS CAST(ts AS TIMESTAMP(3)), and declare the WATERMARK for that column");
    }
  }

  /** Returns the columns that may hold a finer event time. */
  static ImmutableBitSet candidates(RelNode input) {
    return ImmutableBitSet.of(
        input.getRowType().getFieldList().stream()
            .filter(it -> SqlTypes.isFinerThanMillis(it.getType()))
            .map(RelDataTypeField::getIndex)
            .toList());
  }

  /**
   * Returns the column from which an aggregate reads a finer event time, or -1 if a step has
   * replaced that time.
   */
  static int column(Relation input, SqlKind aggregate) {
    int column = input.indexOf(RelationColumn.Role.EVENT_TIME);
    if (column < 0) {
      throw ScriptPosition.UNKNOWN.refuse(
          aggregate
              + " needs the event time's digits after the millisecond, but its input lacks the WATERMARK column; select that column in the earlier steps, and apply a window after a join");
    }
    return SqlTypes.isFinerThanMillis(input.columns().get(column).type()) ? column : -1;
  }

  /** Whether a table that gives the input its event time has a finer WATERMARK column. */
  static boolean isFine(RelNode input, TranslationContext context) {
    RelNode node = context.expandView(input);
    // An aggregate's results have the time of their window, and a lookup keeps its event's time.
    if (node instanceof Snapshot
        || (node instanceof Aggregate aggregate && !aggregate.getAggCallList().isEmpty())) {
      return false;
    }
    return context
            .table(node)
            .filter(it ->
                it.timeColumn() >= 0
                    && SqlTypes.isFinerThanMillis(it.columns().get(it.timeColumn()).type()))
            .isPresent()
        || node.getInputs().stream().anyMatch(it -> isFine(it, context));
  }
}
