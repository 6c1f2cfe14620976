package io.escrowmq.sql.operator;

import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.expression.AggregateFunction;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.List;
import org.apache.calcite.rel.core.Aggregate;
import org.apache.calcite.rel.core.AggregateCall;
import org.apache.calcite.sql.SqlKind;
import org.jspecify.annotations.Nullable;

/** The aggregate functions of one GROUP BY. Their state is a row of accumulators. */
final class AggregateCalls {
  private final List<Call> calls = new ArrayList<>();
  private final List<RelationColumn> columns = new ArrayList<>();
  private final int timeIndex;

  /**
   * One aggregate call. {@code arguments} and {@code filter} are the column indexes of its
   * arguments and of its FILTER condition in an event; {@code filter} is -1 without a FILTER.
   */
  private record Call(AggregateFunction function, List<Integer> arguments, int filter) {
    @Nullable Object value(Row event) {
      if (filter >= 0 && !(event.get(filter) instanceof Boolean passes && passes)) {
        return null;
      }
      return switch (arguments.size()) {
        case 0 -> true;
        case 1 -> event.get(arguments.get(0));
        default -> event.select(arguments).asList().contains(null) ? null : event.select(arguments);
      };
    }
  }

  /**
   * Prepares the aggregate calls. Each event that they receive has the input columns {@code kept},
   * followed by the event time.
   */
  AggregateCalls(Aggregate aggregate, Relation input, List<Integer> kept, ScriptPosition query) {
    this.timeIndex = kept.size();
    for (AggregateCall call : aggregate.getAggCallList()) {
      SqlKind kind = call.getAggregation().getKind();
      calls.add(
          new Call(
              AggregateFunction.of(
                  kind,
                  call.isDistinct(),
                  call.getType(),
                  ScriptPosition.of(call.getParserPosition()).or(query)),
              call.getArgList().stream().map(kept::indexOf).toList(),
              kept.indexOf(call.filterArg)));
      String origin =
          input.select(call.getArgList()).stream()
                  .map(RelationColumn::origin)
                  .collect(joining(", ", kind + (call.isDistinct() ? "(DISTINCT " : "("), ")"))
              + (call.hasFilter() ? " FILTER " + input.columns().get(call.filterArg).origin() : "");
      columns.add(
          RelationColumn.of(
              aggregate.getRowType().getFieldList().get(aggregate.getGroupCount() + columns.size()),
              origin));
    }
  }

  List<RelationColumn> columns() {
    return columns;
  }

  String signature() {
    return columns.stream().map(RelationColumn::origin).toList().toString();
  }

  boolean isCommutative() {
    return calls.stream().allMatch(it -> it.function().isCommutative());
  }

  Row empty() {
    return Row.nulls(calls.size());
  }

  Row add(Row state, Row event) {
    @Nullable Object[] next = new Object[calls.size()];
    for (int i = 0; i < next.length; i++) {
      next[i] =
          calls
              .get(i)
              .function()
              .add(state.get(i), calls.get(i).value(event), event.getLong(timeIndex));
    }
    return Row.of(next);
  }

  Row merge(Row earlier, Row later) {
    @Nullable Object[] merged = new Object[calls.size()];
    for (int i = 0; i < merged.length; i++) {
      merged[i] = calls.get(i).function().merge(earlier.get(i), later.get(i));
    }
    return Row.of(merged);
  }

  Row results(Row state) {
    @Nullable Object[] results = new Object[calls.size()];
    for (int i = 0; i < results.length; i++) {
      results[i] = calls.get(i).function().result(state.get(i));
    }
    return Row.of(results);
  }
}
