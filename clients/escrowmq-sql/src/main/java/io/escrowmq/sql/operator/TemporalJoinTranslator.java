package io.escrowmq.sql.operator;

import io.escrowmq.sql.script.TableDefinition;
import java.util.Optional;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Correlate;
import org.apache.calcite.rel.core.Filter;
import org.apache.calcite.rel.core.Join;
import org.apache.calcite.rel.core.JoinRelType;
import org.apache.calcite.rel.core.Snapshot;
import org.apache.calcite.rex.RexCorrelVariable;
import org.apache.calcite.rex.RexFieldAccess;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.util.ImmutableBitSet;

/** Translates a join with a table FOR SYSTEM_TIME AS OF an event time or PROCTIME(). */
final class TemporalJoinTranslator implements OperatorTranslator {

  /**
   * Accepts two plan shapes. If AS OF names a column of the left side, Calcite plans a {@code
   * Correlate} whose right side has the ON condition as a filter; otherwise it plans a {@code
   * Join}.
   */
  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    if (node instanceof Snapshot) {
      throw context.refuse(
          node,
          "FOR SYSTEM_TIME AS OF is only for the right side of a join; write FROM events e JOIN t FOR SYSTEM_TIME AS OF e.ts ON t.id = e.id");
    }
    if (node instanceof Join join && join.getRight() instanceof Snapshot snapshot) {
      return Optional.of(
          new TemporalJoinBuilder(
                  table(snapshot, context),
                  join.getJoinType() == JoinRelType.LEFT,
                  JoinCondition.of(join.getCondition(), join.getLeft()),
                  context)
              .build(join.getLeft(), snapshot.getPeriod(), needed));
    }
    if (node instanceof Correlate join
        && join.getRight() instanceof Filter on
        && on.getInput() instanceof Snapshot snapshot) {
      RexShuttle toJoinedRow = toJoinedRow(join.getLeft().getRowType().getFieldCount());
      return Optional.of(
          new TemporalJoinBuilder(
                  table(snapshot, context),
                  join.getJoinType() == JoinRelType.LEFT,
                  JoinCondition.of(on.getCondition().accept(toJoinedRow), join.getLeft()),
                  context)
              .build(join.getLeft(), snapshot.getPeriod().accept(toJoinedRow), needed));
    }
    return Optional.empty();
  }

  private static TableDefinition table(Snapshot snapshot, TranslationContext context) {
    return context
        .table(snapshot.getInput())
        .filter(it -> !it.primaryKey().isEmpty())
        .orElseThrow(() ->
            context.refuse(
                snapshot,
                "FOR SYSTEM_TIME AS OF needs a table with a key; add PRIMARY KEY (id) NOT ENFORCED to its CREATE TABLE"));
  }

  private static RexShuttle toJoinedRow(int leftWidth) {
    return new RexShuttle() {
      @Override
      public RexNode visitInputRef(RexInputRef column) {
        return new RexInputRef(leftWidth + column.getIndex(), column.getType());
      }

      @Override
      public RexNode visitFieldAccess(RexFieldAccess access) {
        return access.getReferenceExpr() instanceof RexCorrelVariable
            ? new RexInputRef(access.getField().getIndex(), access.getType())
            : super.visitFieldAccess(access);
      }
    };
  }
}
