package io.escrowmq.sql.operator;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptPosition;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Aggregate;
import org.apache.calcite.rel.core.Snapshot;
import org.apache.calcite.rel.type.RelDataType;

/**
 * Refuses the operations that would ignore the digits of an event time after the millisecond, which
 * is the streams library's unit of time.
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

  /**
   * Checks the tables that give the input its event time, for an operation that names no time
   * column.
   */
  static void requireMillis(RelNode input, String operation, TranslationContext context) {
    RelNode node = context.expandView(input);
    context
        .table(node)
        .filter(it -> it.timeColumn() >= 0)
        .ifPresent(it -> requireMillis(it.columns().get(it.timeColumn()).type(), operation));
    // An aggregate's results have the time of their window, and a lookup keeps the time of its
    // event.
    if (!(node instanceof Snapshot)
        && !(node instanceof Aggregate aggregate && !aggregate.getAggCallList().isEmpty())) {
      node.getInputs().forEach(it -> requireMillis(it, operation, context));
    }
  }
}
