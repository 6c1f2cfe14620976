package io.escrowmq.sql.operator;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.expression.AggregateFunction;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.calcite.rel.core.Aggregate;
import org.apache.calcite.rel.core.AggregateCall;
import org.apache.calcite.sql.SqlKind;
import org.jspecify.annotations.Nullable;

/**
 * The aggregate functions of one GROUP BY. Their state is a row of accumulators. A group that is
 * older than an aggregate has a shorter row, and the aggregate is NULL for that group.
 */
final class AggregateCalls {
  private final List<Call> calls = new ArrayList<>();
  private final List<RelationColumn> columns = new ArrayList<>();

  /** The index of the result column of each accumulator. */
  private List<Integer> order = List.of();

  /**
   * One aggregate call. {@code arguments} and {@code filter} are the column indexes of its
   * arguments and of its FILTER condition in an event; {@code filter} is -1 without a FILTER.
   */
  private record Call(AggregateFunction function, List<Integer> arguments, int filter) {
    /** Whether the event has the call's columns, which an earlier version may not have sent. */
    boolean canRead(Row event) {
      int last = filter;
      for (int i = 0; i < arguments.size(); i++) {
        last = Math.max(last, arguments.get(i));
      }
      return last < event.size() - 1;
    }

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

  /**
   * Puts the accumulators and the arguments in the order of the stored state, and returns the input
   * columns of an event. Must be called once, before the first event.
   *
   * @param kept the columns that the constructor received, the first {@code keys} of which are the
   *     key
   */
  List<Integer> arrange(String store, StateRegistry state, StoredColumns kept, int keys) {
    List<String> arguments = kept.signatures().subList(keys, kept.indexes().size());
    List<Integer> positions = new ArrayList<>(IntStream.range(0, keys).boxed().toList());
    state
        .extend(store, "arguments", arguments, arguments.size())
        .order()
        .forEach(it -> positions.add(keys + it));
    List<String> origins = columns.stream().map(RelationColumn::origin).toList();
    StateRegistry.Layout layout = state.extend(store, "aggregates", origins, origins.size());
    order = layout.order();
    for (int i = layout.original(); i < order.size(); i++) {
      state.report().addAggregate(store, origins.get(order.get(i)), i >= layout.inherited());
    }
    List<Call> declared = List.copyOf(calls);
    for (int i = 0; i < calls.size(); i++) {
      Call call = declared.get(order.get(i));
      calls.set(
          i,
          new Call(
              call.function(),
              call.arguments().stream().map(positions::indexOf).toList(),
              positions.indexOf(call.filter())));
    }
    return positions.stream().map(kept.indexes()::get).toList();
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
    int known = 0;
    while (known < state.size() && calls.get(known).canRead(event)) {
      known++;
    }
    @Nullable Object[] next = new Object[known];
    for (int i = 0; i < next.length; i++) {
      next[i] =
          calls
              .get(i)
              .function()
              .add(
                  state.get(i),
                  calls.get(i).value(event),
                  requireNonNull(event.get(event.size() - 1)));
    }
    return Row.of(next);
  }

  Row merge(Row earlier, Row later) {
    @Nullable Object[] merged = new Object[Math.min(earlier.size(), later.size())];
    for (int i = 0; i < merged.length; i++) {
      merged[i] = calls.get(i).function().merge(earlier.get(i), later.get(i));
    }
    return Row.of(merged);
  }

  Row results(Row state) {
    @Nullable Object[] results = new Object[calls.size()];
    for (int i = 0; i < state.size(); i++) {
      results[order.get(i)] = calls.get(i).function().result(state.get(i));
    }
    return Row.of(results);
  }
}
