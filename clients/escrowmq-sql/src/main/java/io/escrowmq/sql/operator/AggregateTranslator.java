package io.escrowmq.sql.operator;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.AggregateFunction;
import io.escrowmq.sql.plan.WindowSpec;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Keyed;
import io.escrowmq.streams.Stream;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Windows;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Aggregate;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.util.ImmutableBitSet;

/** Translates GROUP BY and SELECT DISTINCT, with or without windows. */
final class AggregateTranslator implements OperatorTranslator {

  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    return node instanceof Aggregate aggregate
        ? Optional.of(new Aggregation(aggregate, context).translate())
        : Optional.empty();
  }

  private static final class Aggregation {
    private final TranslationContext context;
    private final Relation input;
    private final boolean assignsWindows;
    private final List<Integer> group;

    /** The indexes of the input columns that form the key of the state store. */
    private final List<Integer> key;

    /**
     * The indexes of the input columns that are repartitioned: the key columns, followed by the
     * columns that the aggregate functions read.
     */
    private List<Integer> kept;

    private final AggregateCalls calls;
    private final TimePropertyChecker checker;

    /** The input column that orders the rows of a group, or -1 if the event time does. */
    private final int orderColumn;

    Aggregation(Aggregate aggregate, TranslationContext context) {

      Optional<RelNode> deferred = DeferredWindowAssignment.inputOf(aggregate);
      ImmutableBitSet read = ImmutableBitSet.of(RelOptUtil.getAllFields(aggregate));
      List<SqlKind> ordered =
          aggregate.getAggCallList().stream()
              .map(it -> it.getAggregation().getKind())
              .filter(AggregateFunction.TIME_ORDERED::contains)
              .toList();
      RelNode rows = deferred.orElse(aggregate.getInput());
      rows = ordered.isEmpty() ? rows : ProjectTranslator.withTimeColumns(rows);
      boolean isFine = !ordered.isEmpty() && EventTimePrecision.isFine(rows, context);
      Relation source =
          context.appendOnly(
              rows,
              isFine ? read.union(EventTimePrecision.candidates(rows)) : read,
              "an aggregate");
      source.requireValues(read, context.position(aggregate));
      this.context = context;
      this.input = source;
      this.assignsWindows = deferred.isPresent();
      this.group = aggregate.getGroupSet().asList();
      this.key =
          group.stream()
              .filter(it -> deferred.isEmpty() || !source.columns().get(it).isOfWindow())
              .toList();
      this.kept = new ArrayList<>(key);
      kept.addAll(read.except(aggregate.getGroupSet()).asList());
      this.calls = new AggregateCalls(aggregate, source, kept, context.position(aggregate));
      this.checker = new TimePropertyChecker(source, context.position(aggregate), context);
      int original =
          ordered.isEmpty()
              ? -1
              : checker.orderColumn(group, ordered.stream().anyMatch(it -> it != SqlKind.LISTAGG));
      this.orderColumn =
          original < 0 && isFine ? EventTimePrecision.column(source, ordered.get(0)) : original;
    }

    Relation translate() {
      WindowSpec window = input.window();
      boolean byWindow =
          groupIndex(RelationColumn.Role.WINDOW_START) >= 0
              && groupIndex(RelationColumn.Role.WINDOW_END) >= 0;
      if (!byWindow && input.select(group).stream().anyMatch(RelationColumn::isOfWindow)) {
        throw ScriptPosition.UNKNOWN.refuse(
            "without both of its bounds in GROUP BY, a window would never close; group by window_start and window_end");
      }
      return window != null && byWindow ? windowed(window) : running();
    }

    private int groupIndex(RelationColumn.Role role) {
      return input.select(group).stream().map(RelationColumn::role).toList().indexOf(role);
    }

    private Stream<Row> events() {
      return input
          .rows()
          .mapWithTime(
              (row, time) ->
                  row.selectAndAppend(
                      kept,
                      orderColumn < 0 ? time.toEpochMilli() : requireNonNull(row.get(orderColumn))),
              RowFormat.INSTANCE);
    }

    private Keyed<Row, Row> keyBy(String store, Stream<Row> events) {
      List<Integer> prefix = IntStream.range(0, key.size()).boxed().toList();
      return events.keyBy(
          context.state().stepName(store, "key"),
          event -> event.select(prefix),
          RowFormat.INSTANCE);
    }

    private String signature() {
      return "keys "
          + input.signature(key)
          + "; aggregates "
          + calls.signature()
          + "; arguments "
          + input.signature(kept.subList(key.size(), kept.size()));
    }

    private Relation windowed(WindowSpec spec) {
      int end = groupIndex(RelationColumn.Role.WINDOW_END);
      Duration grace = input.grace();
      String store =
          context.store(
              "window",
              signature()
                  + "; closes at "
                  + input.columns().get(group.get(end)).origin()
                  + "; grace "
                  + grace);
      kept = calls.arrange(store, context.state(), new StoredColumns(input, kept), key.size());
      if (assignsWindows
          && spec.kind() != WindowSpec.Kind.SESSION
          && !spec.grid().cumulative()
          && calls.isCommutative()) {

        context.markCommutative(store);
      }
      // If the rows already have window columns, those columns are part of the key. All rows of a
      // window then get its last millisecond as their event time, and are aggregated in a window of
      // 1 ms.
      Stream<Row> events =
          assignsWindows || spec.closed()
              ? events()
              : events().withEventTime(it -> Instant.ofEpochMilli(it.getLong(end) - 1));
      Windows windows = assignsWindows ? spec.windows() : Windows.tumbling(Duration.ofMillis(1));
      List<Integer> groupOrder =
          group.stream()
              .map(it ->
                  key.contains(it)
                      ? key.indexOf(it)
                      : key.size()
                          + RelationColumn.Role.OF_WINDOW.indexOf(input.columns().get(it).role()))
              .toList();
      Stream<Row> rows =
          keyBy(store, events)
              .window(windows.grace(grace))
              .whenClosed()
              .late(context.lateTopic(), lateFormat(store))
              .aggregate(store, calls.empty(), calls::add, calls::merge, RowFormat.INSTANCE)
              .changes(
                  (window, state) ->
                      window
                          .key()
                          .concat(spec.columns(window))
                          .select(groupOrder)
                          .concat(calls.results(state)),
                  RowFormat.INSTANCE);
      return ResultIsolator.isolate(store, closed(rows, spec));
    }

    /** An event that an earlier version has queued lacks the added arguments before its time. */
    private Format<Row> lateFormat(String store) {
      List<RelationColumn> eventColumns = new ArrayList<>(input.select(kept));
      eventColumns.add(
          new RelationColumn("event_time", SqlTypes.TIMESTAMP, "", RelationColumn.Role.VALUE));
      Format<Row> format = context.lateFormat(store, eventColumns);
      return Format.of(
          event -> {
            int time = event.size() - 1;
            return format.encode(
                Row.copyOf(event.asList().subList(0, time))
                    .concat(Row.nulls(kept.size() - time))
                    .concat(Row.of(event.get(time))));
          },
          format::decode);
    }

    private Relation closed(Stream<Row> rows, WindowSpec spec) {
      List<RelationColumn> columns = columns(input::roleAtWindowEnd);
      List<String> uniqueKey =
          columns.stream()
              .limit(group.size())
              .filter(it -> !it.role().isConstantInClosedWindow())
              .map(RelationColumn::origin)
              .toList();
      // A session's result has the time of its own last row.
      TimeTies ties =
          new TimeTies(
              List.of(spec.kind() == WindowSpec.Kind.SESSION ? List.of() : uniqueKey),
              !calls.columns().isEmpty(),
              assignsWindows
                  ? TimeTies.Emission.WINDOWS_IN_ORDER
                  : TimeTies.Emission.WINDOWS_IN_ANY_ORDER);
      return new Relation(rows, columns, 0, spec.asClosed(), null, ties);
    }

    private Relation running() {
      boolean isDistinct = calls.columns().isEmpty();
      String store = context.store(isDistinct ? "distinct" : "aggregate", signature());
      kept = calls.arrange(store, context.state(), new StoredColumns(input, kept), key.size());
      Keyed<Row, Row> events = keyBy(store, events());
      if (isDistinct) {
        Stream<Row> first =
            expiring(store, events.count(store))
                .changes((row, count) -> Row.of(row, count), RowFormat.INSTANCE)
                .filter(it -> it.getLong(1) == 1)
                .map(it -> it.getRow(0), RowFormat.INSTANCE);
        return Relation.of(
                first,
                columns(it ->
                    it == RelationColumn.Role.EVENT_TIME || it == RelationColumn.Role.ORIGINAL_TIME
                        ? it
                        : RelationColumn.Role.VALUE),
                input.graceMs())
            .withTies(input.ties());
      }
      checker.checkUpdatingKey(
          "GROUP BY", input.select(group).stream().map(RelationColumn::windowSource).toList());
      Stream<Row> rows =
          expiring(store, events.aggregate(store, calls.empty(), calls::add, RowFormat.INSTANCE))
              .changes((row, state) -> row.concat(calls.results(state)), RowFormat.INSTANCE);
      return new Relation(
          rows,
          columns(it -> RelationColumn.Role.VALUE),
          input.graceMs(),
          null,
          IntStream.range(0, key.size()).boxed().toList(),
          TimeTies.NONE);
    }

    private <V> Table<Row, V> expiring(String store, Table<Row, V> table) {
      return context.keyLifetime(store, !key.isEmpty()).map(table::expireAfter).orElse(table);
    }

    private List<RelationColumn> columns(UnaryOperator<RelationColumn.Role> roles) {
      List<RelationColumn> columns = new ArrayList<>(input.select(group));
      columns.replaceAll(it -> it.withRole(roles.apply(it.role())));
      columns.addAll(calls.columns());
      return columns;
    }
  }
}
