package io.escrowmq.sql.operator;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.operator.RelationColumn.Role;
import io.escrowmq.sql.plan.WindowSpec;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.calcite.rel.core.Join;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * Decides whether a join is an interval join or a window join, and which columns of the result can
 * still serve as an event time or window bound.
 */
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
    Relation first =
        left.atWindowEnd(((RexInputRef) ends.left()).getIndex())
            .keeping(condition.leftColumns(needed));
    Relation second =
        right
            .atWindowEnd(((RexInputRef) ends.right()).getIndex())
            .keeping(condition.rightColumns(needed));
    TimeTies leftPartners = partners(first, JoinCondition.Equality::left);
    TimeTies rightPartners = partners(second, JoinCondition.Equality::right);
    List<RelationColumn> columns =
        columns(beside(first, second), beside(second, first), role -> role);
    List<RelationColumn> rightColumns = columns.subList(first.columns().size(), columns.size());
    TimeTies ties = first.ties().and(rightPartners.renamed(second.columns(), rightColumns));
    for (List<String> key :
        leftPartners.and(second.ties().renamed(second.columns(), rightColumns)).uniqueKeys()) {
      ties = ties.withKey(key);
    }
    return steps(first, second)
        .withinWindows(window, columns, ties.emitted(TimeTies.Emission.WINDOWS_IN_ANY_ORDER));
  }

  /** Returns the ties among the rows of one side that have the same join key. */
  private TimeTies partners(Relation input, Function<JoinCondition.Equality, RexNode> side) {
    return input
        .ties()
        .within(
            condition.equalities().stream()
                .map(it -> context.origin(side.apply(it), input.columns()))
                .toList());
  }

  /** A pair has the original time of one row only if the other row, as a total, has none. */
  private static Relation beside(Relation side, Relation other) {
    return other.ties().ofTotals() ? side : side.keeping(ImmutableBitSet.of());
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
    Relation first = left.atEventTime(bounds.leftColumn(), ScriptPosition.UNKNOWN, "a join");
    Relation second = right.atEventTime(bounds.rightColumn(), ScriptPosition.UNKNOWN, "a join");
    return steps(first, second)
        .withinBounds(
            bounds,
            columns(
                first, second, role -> role == Role.EVENT_TIME ? Role.JOINED_TIME : Role.VALUE));
  }

  private List<RelationColumn> columns(Relation left, Relation right, UnaryOperator<Role> roles) {
    return RelationColumn.joined(
        left.withRoles(join.getJoinType().generatesNullsOnLeft() ? role -> Role.VALUE : roles)
            .columns(),
        right
            .withRoles(join.getJoinType().generatesNullsOnRight() ? role -> Role.VALUE : roles)
            .columns());
  }

  private JoinStepBuilder steps(Relation left, Relation right) {
    return new JoinStepBuilder(
        join,
        condition,
        StoredColumns.of(left, condition.leftColumns(needed)),
        StoredColumns.of(right, condition.rightColumns(needed)),
        context);
  }
}
