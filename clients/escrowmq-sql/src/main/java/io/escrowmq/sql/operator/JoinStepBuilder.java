package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.plan.WindowSpec;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.JoinWindow;
import io.escrowmq.streams.Keyed;
import io.escrowmq.streams.Stream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.calcite.rel.core.Join;
import org.apache.calcite.rel.core.JoinRelType;
import org.apache.calcite.rex.RexNode;
import org.jspecify.annotations.Nullable;

/**
 * Registers the store of an interval join or window join, and adds the steps that pair its rows.
 */
final class JoinStepBuilder {
  private final JoinRelType type;
  private final StoredColumns left;
  private final StoredColumns right;
  private final TranslationContext context;
  private final BiPredicate<Row, Row> matches;

  /**
   * The equalities that form the join key. They are sorted by their text, so that the key does not
   * depend on their order in the script.
   */
  private final Map<String, JoinCondition.Equality> keys = new TreeMap<>();

  JoinStepBuilder(
      Join join,
      JoinCondition condition,
      StoredColumns left,
      StoredColumns right,
      TranslationContext context) {
    this.type = join.getJoinType();
    this.left = left;
    this.right = right;
    this.context = context;
    List<RelationColumn> columns =
        RelationColumn.joined(left.relation().columns(), right.relation().columns());
    Predicate<Row> test =
        condition.compile(left.relation().with(left.relation().rows(), columns), context);
    this.matches = (one, other) -> test.test(left.unpack(one).concat(right.unpack(other)));
    for (JoinCondition.Equality equality : condition.equalities()) {
      if (condition.readsOnlyLeft(equality.left())) {
        keys.put(
            context.origin(equality.left(), left.relation().columns())
                + " = "
                + context.origin(equality.right(), right.relation().columns()),
            equality);
      }
    }
    if (keys.isEmpty()) {
      throw context.refuse(
          join,
          "a join needs an equality between its sides, by which the rows are partitioned; add one such as AND a.id = b.id");
    }
  }

  Relation withinBounds(TimeBounds bounds, List<RelationColumn> columns) {
    JoinWindow window =
        new JoinWindow(Duration.ofMillis(bounds.fromMs()), Duration.ofMillis(bounds.toMs()));
    String store =
        store(
            "join",
            left.relation().signature(List.of(bounds.leftColumn()))
                + " to "
                + right.relation().signature(List.of(bounds.rightColumn()))
                + " "
                + window);
    Keyed<Row, Row> first = keyBy(store, "left", left, key(left, JoinCondition.Equality::left));
    Keyed<Row, Row> second =
        keyBy(store, "right", right, key(right, JoinCondition.Equality::right));
    Stream<Row> pairs =
        switch (type) {
          case INNER ->
              first.join(store, second, window, matches, this::joined, RowFormat.INSTANCE);
          case LEFT ->
              first.leftJoin(store, second, window, matches, this::joined, RowFormat.INSTANCE);
          case RIGHT ->
              second.leftJoin(
                  store,
                  first,
                  new JoinWindow(window.to().negated(), window.from().negated()),
                  (other, one) -> matches.test(one, other),
                  (other, one) -> joined(one, other),
                  RowFormat.INSTANCE);
          default ->
              first.outerJoin(store, second, window, matches, this::joined, RowFormat.INSTANCE);
        };
    // The result needs no grace period. The join's output watermark lags by the time for which the
    // join stores rows, so neither row's event time is behind that watermark when a pair is
    // emitted.
    return ResultIsolator.isolate(
        store,
        Relation.of(pairs, columns, 0)
            .withTies(left.relation().ties().and(right.relation().ties())),
        left,
        right);
  }

  /**
   * Adds a window join. The caller must have given all rows of a window the same event time, on
   * both sides; see {@link Relation#atWindowEnd}.
   */
  Relation withinWindows(WindowSpec window, List<RelationColumn> columns, TimeTies ties) {
    String store = store("window-join", "in the same window");
    Function<Row, Row> leftKey = key(left, JoinCondition.Equality::left);
    Function<Row, Row> rightKey = key(right, JoinCondition.Equality::right);
    Format<Row> leftLate = left.lateFormat(store, context);
    Format<Row> rightLate = right.lateFormat(store, context);
    Format<Row> late =
        Format.of(
            it ->
                it.get(0) instanceof Row row
                    ? leftLate.encode(row)
                    : rightLate.encode(it.getRow(1)),
            leftLate::decode);
    Stream<Row> pairs =
        left.rows()
            .map(row -> Row.of(row, null), RowFormat.INSTANCE)
            .merge(right.rows().map(row -> Row.of(null, row), RowFormat.INSTANCE))
            .keyBy(
                context.state().stepName(store, "key"),
                it ->
                    it.get(0) instanceof Row row
                        ? leftKey.apply(row)
                        : rightKey.apply(it.getRow(1)),
                RowFormat.INSTANCE)
            .inOrder(
                Duration.ofMillis(Math.max(left.relation().graceMs(), right.relation().graceMs())))
            .late(context.lateTopic(), late)
            .process(
                store,
                RowFormat.INSTANCE,
                new WindowJoinProcessor(type, matches),
                RowFormat.INSTANCE)
            .map(pair -> joined((Row) pair.get(0), (Row) pair.get(1)), RowFormat.INSTANCE);
    return ResultIsolator.isolate(
        store, new Relation(pairs, columns, 0, window.asClosed(), null, ties), left, right);
  }

  private String store(String kind, String timing) {
    return context.store(
        kind,
        String.join(
            "; ",
            "kind " + type,
            "keys " + keys.keySet(),
            "time " + timing,
            "left columns " + left.signature(),
            "right columns " + right.signature(),
            "grace " + left.relation().grace() + " and " + right.relation().grace()));
  }

  private Row joined(@Nullable Row one, @Nullable Row other) {
    return left.unpackOrNulls(one).concat(right.unpackOrNulls(other));
  }

  private Function<Row, Row> key(
      StoredColumns input, Function<JoinCondition.Equality, RexNode> side) {
    return ExpressionCompiler.rowOf(
        keys.values().stream()
            .map(it -> it.asKey(input.compile(side.apply(it), context)))
            .toList());
  }

  private Keyed<Row, Row> keyBy(
      String store, String side, StoredColumns input, Function<Row, Row> values) {
    Function<Row, @Nullable Row> key =
        row -> {
          Row found = values.apply(row);
          return found.asList().contains(null) ? null : found;
        };
    return input
        .rows()
        .<Row>keyBy(context.state().stepName(store, side), key, RowFormat.INSTANCE)
        .grace(input.relation().grace())
        .late(context.lateTopic(), input.lateFormat(store, context));
  }
}
