package io.escrowmq.sql.plan;

import io.escrowmq.sql.pattern.PatternDefinition;
import java.util.List;
import org.apache.calcite.plan.RelTraitSet;
import org.apache.calcite.rel.RelFieldCollation;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.SingleRel;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexNode;

/**
 * The plan node of a MATCH_RECOGNIZE clause. Its rows have the PARTITION BY columns, followed by
 * the MEASURES.
 */
public final class PatternMatch extends SingleRel {
  private final Clause clause;

  /**
   * The planned clause.
   *
   * @param order the ORDER BY columns: the event time, and then the columns that break ties
   * @param arguments the expressions over an input row that the pattern's terms read
   * @param conditions the DEFINE condition of each variable; its column references are indexes of
   *     the pattern's terms
   * @param measures the MEASURES expressions; their column references are indexes of the pattern's
   *     terms
   */
  public record Clause(
      List<Integer> partitionKey,
      List<RelFieldCollation> order,
      PatternDefinition pattern,
      List<RexNode> arguments,
      List<RexNode> conditions,
      List<RexNode> measures) {}

  PatternMatch(RelNode input, RelDataType rowType, Clause clause) {
    super(input.getCluster(), input.getCluster().traitSet(), input);
    this.rowType = rowType;
    this.clause = clause;
  }

  public Clause clause() {
    return clause;
  }

  @Override
  public RelNode copy(RelTraitSet traits, List<RelNode> inputs) {
    return new PatternMatch(sole(inputs), getRowType(), clause);
  }
}
