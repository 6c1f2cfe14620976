package io.escrowmq.sql.operator;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Filter;
import org.apache.calcite.rel.core.Join;
import org.apache.calcite.rel.core.JoinRelType;
import org.apache.calcite.rel.core.Snapshot;
import org.apache.calcite.rel.logical.LogicalFilter;
import org.apache.calcite.rel.logical.LogicalJoin;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * Translates interval joins and window joins. For an inner join, WHERE is part of the condition.
 */
final class StreamJoinTranslator implements OperatorTranslator {

  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    if (isStreamJoin(node)) {
      return Optional.of(translateJoin((Join) node, ((Join) node).getCondition(), needed, context));
    }
    if (node instanceof Filter filter
        && filter.getInput() instanceof Join join
        && isStreamJoin(join)
        && join.getJoinType() == JoinRelType.INNER) {
      RexNode both =
          RexUtil.composeConjunction(
              node.getCluster().getRexBuilder(),
              List.of(join.getCondition(), filter.getCondition()));
      return Optional.of(translateJoin(join, both, needed, context));
    }
    return Optional.empty();
  }

  private static boolean isStreamJoin(RelNode node) {
    return node instanceof LogicalJoin join
        && !(join.getRight() instanceof Snapshot)
        && !UnnestTranslator.isUnnest(join.getRight());
  }

  private static Relation translateJoin(
      Join join, RexNode on, ImmutableBitSet needed, TranslationContext context) {
    JoinRelType type = join.getJoinType();
    if (!type.projectsRight()) {
      throw context.refuse(
          join, "semi joins and anti joins are not supported; use JOIN, or LEFT JOIN with IS NULL");
    }
    JoinCondition all = JoinCondition.of(on, join.getLeft());
    // A term that reads only one side is applied as a filter before the join, so that the rows that
    // fail it are not stored. This is impossible for a side whose unmatched rows an outer join must
    // emit.
    Predicate<RexNode> filtersLeft = it -> !type.generatesNullsOnRight() && all.readsOnlyLeft(it);
    Predicate<RexNode> filtersRight = it -> !type.generatesNullsOnLeft() && all.readsOnlyRight(it);
    JoinCondition rest = all.where(filtersLeft.or(filtersRight).negate());
    Relation left =
        context.appendOnly(
            filtered(join.getLeft(), all.where(filtersLeft), 0),
            rest.leftColumns(needed),
            "a join");
    Relation right =
        context.appendOnly(
            filtered(join.getRight(), all.where(filtersRight), all.leftWidth()),
            rest.rightColumns(needed),
            "a join");
    return new StreamJoinBuilder(join, rest, needed, context).build(left, right);
  }

  private static RelNode filtered(RelNode input, JoinCondition condition, int firstColumn) {
    return condition.conjuncts().isEmpty()
        ? input
        : LogicalFilter.create(
            input,
            RexUtil.shift(
                RexUtil.composeConjunction(
                    input.getCluster().getRexBuilder(), condition.conjuncts()),
                -firstColumn));
  }
}
