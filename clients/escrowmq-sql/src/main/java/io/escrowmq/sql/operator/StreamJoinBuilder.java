package io.escrowmq.sql.operator;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.operator.RelationColumn.Role;
import io.escrowmq.sql.plan.WindowSpec;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.script.Position;
import io.escrowmq.streams.JoinWindow;
import io.escrowmq.streams.Keyed;
import io.escrowmq.streams.Stream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.calcite.rel.core.Join;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.util.ImmutableBitSet;
import org.jspecify.annotations.Nullable;

/** Adds the steps of one interval join or window join. */
record StreamJoinBuilder(
    Join join, JoinCondition condition, ImmutableBitSet needed, TranslationContext context) {

  Relation build(Relation left, Relation right) {
    Optional<JoinCondition.Equality> ends = equalityOf(Role.WINDOW_END, left, right);
    return ends.isPresent() && equalityOf(Role.WINDOW_START, left, right).isPresent()
        ? windowJoin(left, right, ends.get())
        : intervalJoin(left, right);
  }

  private Optional<JoinCondition.Equality> equalityOf(Role role, Relation left, Relation right) {
    return condition.equalities().stream()
        .filter(it -> left.roleOf(it.left()) == role && right.roleOf(it.right()) == role)
        .findFirst();
  }

  private Relation windowJoin(Relation left, Relation right, JoinCondition.Equality ends) {
    WindowSpec window = requireNonNull(left.window());
    if (!window.asClosed().equals(requireNonNull(right.window()).asClosed())) {
      throw context.refuse(
          join,
          "the two sides of the join have different windows; use the same window function and intervals on both sides");
    }
    Relation first = left.atWindowEnd(((RexInputRef) ends.left()).getIndex());
    Relation second = right.atWindowEnd(((RexInputRef) ends.right()).getIndex());
    return new Relation(
        rows(first, second, JoinWindow.within(Duration.ZERO), "in the same window"),
        columns(first, second, role -> role),
        0,
        window.asClosed(),
        null);
  }

  private Relation intervalJoin(Relation left, Relation right) {
    TimeBounds bounds =
        TimeBounds.find(condition, left, right, context.expressions())
            .orElseThrow(() ->
                context.refuse(
                    join,
                    "this join has no lower and upper bound on the WATERMARK columns, and would keep its rows for ever; add AND b.ts BETWEEN a.ts AND a.ts + INTERVAL '1' HOUR to ON,"
                        + " join windows on window_start and window_end, or look up a table with FOR SYSTEM_TIME AS OF"));
    if (bounds.fromMs() > bounds.toMs()) {
      throw context.refuse(
          join,
          "no pair of rows can meet the time bounds of this join; put the earlier bound first");
    }
    Relation first = left.atEventTime(bounds.leftColumn(), Position.UNKNOWN, "a join");
    Relation second = right.atEventTime(bounds.rightColumn(), Position.UNKNOWN, "a join");
    JoinWindow window =
        new JoinWindow(Duration.ofMillis(bounds.fromMs()), Duration.ofMillis(bounds.toMs()));
    String timing =
        first.signature(List.of(bounds.leftColumn()))
            + " to "
            + second.signature(List.of(bounds.rightColumn()))
            + " "
            + window;
    // The join holds its watermark back by the time for which it stores rows, so neither time of a
    // pair is late.
    return Relation.of(
        rows(first, second, window, timing),
        columns(first, second, role -> role == Role.EVENT_TIME ? Role.JOINED_TIME : Role.VALUE),
        0);
  }

  private List<RelationColumn> columns(Relation left, Relation right, UnaryOperator<Role> roles) {
    List<RelationColumn> columns =
        new ArrayList<>(
            left.withRoles(join.getJoinType().generatesNullsOnLeft() ? role -> Role.VALUE : roles)
                .columns());
    columns.addAll(
        right
            .withRoles(join.getJoinType().generatesNullsOnRight() ? role -> Role.VALUE : roles)
            .columns());
    return columns;
  }

  private Stream<Row> rows(
      Relation leftInput, Relation rightInput, JoinWindow window, String timing) {
    StoredColumns left = StoredColumns.of(leftInput, condition.leftColumns(needed));
    StoredColumns right = StoredColumns.of(rightInput, condition.rightColumns(needed));
    Predicate<Row> matches =
        condition.compile(
            leftInput.with(leftInput.rows(), columns(leftInput, rightInput, role -> role)),
            context);
    Map<String, JoinCondition.Equality> keys = keys(leftInput, rightInput);
    String store =
        context.store(
            "join",
            String.join(
                "; ",
                "kind " + join.getJoinType(),
                "keys " + keys.keySet(),
                "time " + timing,
                "left columns " + left.signature(),
                "right columns " + right.signature(),
                "grace " + leftInput.grace() + " and " + rightInput.grace()));
    Keyed<Row, Row> first =
        keyBy(
            store,
            "-left",
            left,
            keys.values().stream().map(it -> it.asKey(left.compile(it.left(), context))).toList());
    Keyed<Row, Row> second =
        keyBy(
            store,
            "-right",
            right,
            keys.values().stream()
                .map(it -> it.asKey(right.compile(it.right(), context)))
                .toList());
    BiFunction<@Nullable Row, @Nullable Row, Row> joiner =
        (one, other) -> left.unpackOrNulls(one).concat(right.unpackOrNulls(other));
    return pairs(store, first, second, window, matches, joiner);
  }

  private Stream<Row> pairs(
      String store,
      Keyed<Row, Row> first,
      Keyed<Row, Row> second,
      JoinWindow window,
      Predicate<Row> matches,
      BiFunction<@Nullable Row, @Nullable Row, Row> joiner) {
    BiPredicate<Row, Row> test = (one, other) -> matches.test(joiner.apply(one, other));
    return switch (join.getJoinType()) {
      case INNER ->
          first.join(
              store,
              second,
              window,
              test,
              (one, other) -> joiner.apply(one, other),
              RowFormat.INSTANCE);
      case LEFT ->
          first.leftJoin(
              store,
              second,
              window,
              test,
              (one, other) -> joiner.apply(one, other),
              RowFormat.INSTANCE);
      case RIGHT ->
          second.leftJoin(
              store,
              first,
              new JoinWindow(window.to().negated(), window.from().negated()),
              (other, one) -> test.test(one, other),
              (other, one) -> joiner.apply(one, other),
              RowFormat.INSTANCE);
      default ->
          first.outerJoin(
              store,
              second,
              window,
              test,
              (one, other) -> joiner.apply(one, other),
              RowFormat.INSTANCE);
    };
  }

  /** Returns the equalities between the sides, sorted by their signatures. */
  private Map<String, JoinCondition.Equality> keys(Relation left, Relation right) {
    Map<String, JoinCondition.Equality> keys = new TreeMap<>();
    condition.equalities().stream()
        .filter(it -> condition.readsOnlyLeft(it.left()))
        .forEach(it ->
            keys.put(
                context.origin(it.left(), left.columns())
                    + " = "
                    + context.origin(it.right(), right.columns()),
                it));
    if (keys.isEmpty()) {
      throw context.refuse(
          join,
          "a join needs an equality between its sides, by which the rows are partitioned; add one such as AND a.id = b.id");
    }
    return keys;
  }

  private Keyed<Row, Row> keyBy(
      String store, String side, StoredColumns input, List<Expression> parts) {
    Function<Row, Row> values = ExpressionCompiler.rowOf(parts);
    Function<Row, @Nullable Row> key =
        row -> {
          Row found = values.apply(row);
          return found.asList().contains(null) ? null : found;
        };
    return input
        .rows()
        .<Row>keyBy(store + side, key, RowFormat.INSTANCE)
        .grace(input.relation().grace())
        .late(context.lateTopic(), input.lateFormat(store, context));
  }
}
