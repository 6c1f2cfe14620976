package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.operator.RelationColumn.Role;
import io.escrowmq.sql.over.ExpiringState;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.streams.Keyed;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.apache.calcite.rel.RelFieldCollation;
import org.apache.calcite.rex.RexFieldCollation;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexWindow;
import org.apache.calcite.util.ImmutableBitSet;
import org.jspecify.annotations.Nullable;

/** The input of an OVER step with its PARTITION BY and ORDER BY. */
record OverPartitions(StoredColumns stored, RexWindow window, TranslationContext context) {

  Relation relation() {
    return stored.relation();
  }

  OverPartitions with(Relation other) {
    return new OverPartitions(
        StoredColumns.of(other, ImmutableBitSet.of(stored.indexes())), window, context);
  }

  /**
   * Returns the column index of window_end if PARTITION BY includes both window_start and
   * window_end, and otherwise -1.
   */
  int windowEnd() {
    List<Role> roles = window.partitionKeys.stream().map(relation()::roleOf).toList();
    return roles.contains(Role.WINDOW_START) && roles.contains(Role.WINDOW_END)
        ? ((RexInputRef) window.partitionKeys.get(roles.indexOf(Role.WINDOW_END))).getIndex()
        : -1;
  }

  boolean isOrderedByTime(RelFieldCollation.Direction direction) {
    return !window.orderKeys.isEmpty()
        && window.orderKeys.get(0).getDirection() == direction
        && Set.of(Role.EVENT_TIME, Role.JOINED_TIME, Role.PROCESSING_TIME)
            .contains(relation().roleOf(window.orderKeys.get(0).left));
  }

  /**
   * Whether the rows are in ascending time order and not partitioned by window, so that a row's
   * ROW_NUMBER is final as soon as the row is processed.
   */
  boolean isRunning() {
    return isOrderedByTime(RelFieldCollation.Direction.ASCENDING) && windowEnd() < 0;
  }

  boolean isByArrival() {
    return window.orderKeys.size() == 1
        && relation().roleOf(window.orderKeys.get(0).left) == Role.PROCESSING_TIME;
  }

  /**
   * Makes the first ORDER BY column the rows' event time. Refuses the script unless the order is by
   * ascending time.
   */
  OverPartitions inTimeOrder() {
    if (!isOrderedByTime(RelFieldCollation.Direction.ASCENDING)) {
      throw ScriptPosition.UNKNOWN.refuse(
          "OVER needs ORDER BY the WATERMARK column, ascending; for a ranking in another order, write SELECT * FROM (SELECT *, ROW_NUMBER() OVER (...) AS place FROM t) WHERE place <= 10");
    }
    return !isByArrival() && window.orderKeys.get(0).left instanceof RexInputRef time
        ? with(relation().atEventTime(time.getIndex(), ScriptPosition.UNKNOWN, "OVER"))
        : this;
  }

  /**
   * Returns the ORDER BY comparator for stored rows. With ORDER BY PROCTIME(), all rows compare as
   * equal.
   */
  Comparator<Row> order() {
    Comparator<Row> order = Comparator.comparingInt(row -> 0);
    for (RexFieldCollation key : isByArrival() ? List.<RexFieldCollation>of() : window.orderKeys) {
      if (ValueKind.of(key.left.getType()).isNested()) {
        throw context.refuse(
            key.left, "ARRAY, MAP and ROW values have no order; order by a scalar column");
      }
      Expression value = stored.compile(key.left, context);
      Comparator<Object> ascending = SqlValues::compare;
      Comparator<Object> directed =
          key.getDirection().isDescending() ? ascending.reversed() : ascending;
      Comparator<@Nullable Object> values =
          key.getNullDirection() == RelFieldCollation.NullDirection.FIRST
              ? Comparator.nullsFirst(directed)
              : Comparator.nullsLast(directed);
      order =
          order.thenComparing(
              (one, other) -> values.compare(value.evaluate(one), value.evaluate(other)));
    }
    return order;
  }

  TimePropertyChecker checker() {
    return new TimePropertyChecker(relation(), ScriptPosition.UNKNOWN, context);
  }

  /** Reports an ORDER BY that consists of a time that the rows of a window share. */
  void checkOrder() {
    RexNode first = window.orderKeys.get(0).left;
    if (window.orderKeys.size() == 1
        && (isByArrival() || relation().windowSource(first) == Role.WINDOW_TIME)) {
      checker().checkOrderBy("OVER", window.partitionKeys.stream().map(this::origin).toList());
    }
  }

  String origin(RexNode expression) {
    return context.origin(expression, relation().columns());
  }

  String signature() {
    return "keys "
        + window.partitionKeys.stream().map(this::origin).toList()
        + "; order "
        + window.orderKeys.stream()
            .map(
                it -> origin(it.left) + " " + it.getDirection() + " NULLS " + it.getNullDirection())
            .toList();
  }

  Function<Row, Row> key() {
    return ExpressionCompiler.rowOf(
        window.partitionKeys.stream().map(it -> stored.compile(it, context)).toList());
  }

  Keyed<Row, Row> keyBy(String store) {
    Function<Row, Row> key = key();
    return stored
        .rows()
        .keyBy(context.state().stepName(store, "key"), row -> key.apply(row), RowFormat.INSTANCE);
  }

  /**
   * Returns the state accessor for a store whose keys have no time bound. The keys expire if the
   * script sets {@code 'forget-after'}.
   */
  ExpiringState expiring(String store, boolean byArrival) {
    return new ExpiringState(
        context.keyLifetime(store, !window.partitionKeys.isEmpty()).orElse(null), byArrival);
  }
}
