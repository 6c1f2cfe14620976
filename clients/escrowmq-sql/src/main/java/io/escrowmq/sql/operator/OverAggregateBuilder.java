package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.AggregateFunction;
import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.expression.TypeConverter;
import io.escrowmq.sql.operator.RelationColumn.Role;
import io.escrowmq.sql.over.ExpiringState;
import io.escrowmq.sql.over.FrameAggregates;
import io.escrowmq.sql.over.LagProcessor;
import io.escrowmq.sql.over.RangeFrameProcessor;
import io.escrowmq.sql.over.RowsFrameProcessor;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SortedRows;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptSettings;
import io.escrowmq.streams.Keyed;
import io.escrowmq.streams.Processor;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexOver;
import org.apache.calcite.rex.RexWindow;
import org.apache.calcite.rex.RexWindowBound;
import org.apache.calcite.rex.RexWindowExclusion;
import org.apache.calcite.sql.SqlKind;
import org.jspecify.annotations.Nullable;

/**
 * Adds the step that computes OVER calls with the same window, processing the rows in time order.
 * The calls are either aggregates, calls of LAG, or a ROW_NUMBER.
 */
record OverAggregateBuilder(OverPartitions input, List<RexOver> calls, TranslationContext context) {

  /**
   * The maximum number of preceding rows in a ROWS frame. All rows of an expiring key are deleted
   * by one timer, so a frame cannot be larger than the number of rows that one timer may delete.
   */
  private static final int MAX_PRECEDING_ROWS = SortedRows.MAX_DELETIONS;

  Relation build() {
    Relation relation = input.relation();
    String window =
        input.signature()
            + "; frame "
            + (isRange() ? "RANGE " : "ROWS ")
            + preceding().stream().mapToObj(Long::toString).findFirst().orElse("UNBOUNDED");
    String kind = calls.get(0).isA(SqlKind.LAG) ? "lag" : hasFrame() ? "over" : "row-number";
    String store =
        context.store(
            kind,
            String.join(
                "; ",
                window,
                "functions " + calls.stream().map(this::origin).toList(),
                "columns " + input.stored().signature(),
                "grace " + relation.grace()));
    if (!isRange()
        || calls.stream().anyMatch(it -> AggregateFunction.TIME_ORDERED.contains(it.getKind()))) {
      input.checkOrder();
    }
    Keyed<Row, Row> rows = input.keyBy(store);
    if (!input.isByArrival()) {
      rows =
          (input.window().orderKeys.size() > 1 || SqlTypes.isFinerThanMillis(timeType())
                  ? rows.inOrder(relation.grace(), input.order())
                  : rows.inOrder(relation.grace()))
              .late(context.lateTopic(), input.stored().lateFormat(store, context));
    }
    List<RelationColumn> columns = new ArrayList<>(relation.columns());
    calls.forEach(it ->
        columns.add(
            new RelationColumn(
                origin(it),
                it.getType(),
                origin(it) + " OVER (" + window.replace(';', ',') + ")",
                Role.VALUE)));
    Relation results =
        new Relation(
            rows.process(store, RowFormat.INSTANCE, processor(store), RowFormat.INSTANCE)
                .map(input.stored()::unpack, RowFormat.INSTANCE),
            columns,
            input.isByArrival() ? relation.graceMs() : 0,
            relation.window(),
            null,
            resultTies(relation));
    return ResultIsolator.isolate(store, results, input.stored());
  }

  private String origin(RexOver call) {
    return (call.isDistinct() ? "DISTINCT " : "") + input.origin(call);
  }

  private TimeTies resultTies(Relation relation) {
    return input.isByArrival()
        ? relation.ties()
        : relation.ties().emitted(TimeTies.Emission.WINDOWS_IN_ORDER);
  }

  private RelDataType timeType() {
    return input.window().orderKeys.get(0).left.getType();
  }

  private boolean hasFrame() {
    return !calls.get(0).isA(Set.of(SqlKind.LAG, SqlKind.ROW_NUMBER));
  }

  private boolean isRange() {
    return hasFrame() && !input.window().isRows();
  }

  /**
   * Returns the length of the frame in rows or milliseconds, or empty if the frame is unbounded.
   */
  private OptionalLong preceding() {
    if (!hasFrame()) {
      return OptionalLong.empty();
    }
    RexWindow window = input.window();
    RexWindowBound start = window.getLowerBound();
    if (!window.getUpperBound().isCurrentRow()
        || start.isFollowing()
        || window.getExclude() != RexWindowExclusion.EXCLUDE_NO_OTHER) {
      throw ScriptPosition.UNKNOWN.refuse(
          "a frame must end with the current row; write BETWEEN ... PRECEDING AND CURRENT ROW, without EXCLUDE");
    }
    if (start.isUnbounded()) {
      return OptionalLong.empty();
    }
    if (start.isCurrentRow()) {
      return OptionalLong.of(0);
    }
    return OptionalLong.of(
        isRange()
            ? offset(
                start.getOffset(),
                ValueKind.INTERVAL,
                ScriptSettings.NEVER.toMillis(),
                "RANGE needs a constant interval of seconds to days, up to ten years; write it like INTERVAL '30' DAY PRECEDING")
            : rowOffset(start.getOffset()));
  }

  private long rowOffset(@Nullable RexNode offset) {
    return offset(
        offset,
        ValueKind.INTEGER,
        MAX_PRECEDING_ROWS,
        "the number of preceding rows must be a constant from 0 to "
            + MAX_PRECEDING_ROWS
            + "; for a longer history, use RANGE with an interval");
  }

  private long offset(@Nullable RexNode offset, ValueKind kind, long max, String refusal) {
    return ConstantOperands.valueOf(offset, kind, context.expressions()).stream()
        .filter(it -> it >= 0 && it <= max)
        .findFirst()
        .orElseThrow(() -> ScriptPosition.UNKNOWN.refuse(refusal));
  }

  private Processor<Row, Row, Row, Row> processor(String store) {
    if (calls.get(0).isA(SqlKind.LAG)) {
      return new LagProcessor(
          calls.stream().map(this::lag).toList(), input.expiring(store, input.isByArrival()));
    }
    FrameAggregates aggregates =
        new FrameAggregates(
            calls.stream()
                .map(it ->
                    AggregateFunction.of(
                        hasFrame() ? it.getKind() : SqlKind.COUNT,
                        it.isDistinct(),
                        it.getType(),
                        ScriptPosition.of(it)))
                .toList(),
            calls.stream().map(this::argument).toList());
    if (!isRange()) {
      return new RowsFrameProcessor(
          aggregates, preceding(), input.expiring(store, input.isByArrival()));
    }
    if (input.isByArrival() || input.window().orderKeys.size() > 1) {
      throw ScriptPosition.UNKNOWN.refuse(
          "RANGE, which is the default frame, needs the WATERMARK column as its only order; remove the other columns, or write ROWS BETWEEN ... PRECEDING AND CURRENT ROW");
    }
    EventTimePrecision.requireMillis(timeType(), "unlike ROWS, the default frame RANGE");
    return new RangeFrameProcessor(
        aggregates,
        preceding(),
        preceding().isPresent() ? new ExpiringState(null, false) : input.expiring(store, false));
  }

  private Expression argument(RexOver call) {
    if (call.isA(SqlKind.LISTAGG) && call.getOperands().size() == 2) {
      Expression value = input.stored().compile(call.getOperands().get(0), context);
      Expression separator = input.stored().compile(call.getOperands().get(1), context);
      return row ->
          value.evaluate(row) instanceof String text ? Row.of(text, separator.evaluate(row)) : null;
    }
    if (call.getOperands().size() > 1) {
      throw context.refuse(
          call,
          "an aggregate with OVER takes one argument; combine the values, for example with CONCAT");
    }
    return call.getOperands().isEmpty()
        ? row -> true
        : input.stored().compile(call.getOperands().get(0), context);
  }

  private LagProcessor.Call lag(RexOver call) {
    if (call.ignoreNulls() || call.isDistinct()) {
      throw context.refuse(
          call, "LAG supports neither IGNORE NULLS nor DISTINCT; filter the rows first");
    }
    List<RexNode> operands = call.getOperands();
    Expression fallback = operands.size() < 3 ? row -> null : asResultOf(call, operands.get(2));
    return new LagProcessor.Call(
        asResultOf(call, operands.get(0)),
        operands.size() < 2 ? 1 : rowOffset(operands.get(1)),
        fallback);
  }

  private Expression asResultOf(RexOver call, RexNode operand) {
    return TypeConverter.assign(
        input.stored().compile(operand, context), operand.getType(), call.getType());
  }
}
