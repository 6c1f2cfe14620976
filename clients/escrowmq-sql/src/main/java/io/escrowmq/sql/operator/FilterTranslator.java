package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Filter;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.util.ImmutableBitSet;

/** Translates WHERE and HAVING. */
final class FilterTranslator implements OperatorTranslator {
  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    if (!(node instanceof Filter filter)) {
      return Optional.empty();
    }
    Relation input =
        context.appendOnly(
            filter.getInput(),
            needed.union(RelOptUtil.InputFinder.bits(filter.getCondition())),
            "a filter");
    return Optional.of(apply(input, filter.getCondition(), context));
  }

  static Relation apply(Relation input, RexNode condition, TranslationContext context) {
    input.requireValues(RelOptUtil.InputFinder.bits(condition), ScriptPosition.of(condition));
    Expression test = context.expressions().compile(condition);
    context.addToLineage(context.origin(condition, input.columns()));
    LongAdder filtered = context.filtered();
    return input
        .with(
            input
                .rows()
                .filter(row -> {
                  boolean passes = test.isTrue(row);
                  if (!passes) {
                    filtered.increment();
                  }
                  return passes;
                }),
            input.columns())
        .withTies(input.ties().within(fixedOrigins(input, condition, context)));
  }

  /** Returns the origins of the expressions that the condition equates with a literal. */
  private static List<String> fixedOrigins(
      Relation input, RexNode condition, TranslationContext context) {
    return RelOptUtil.conjunctions(condition).stream()
        .filter(it -> it.isA(SqlKind.EQUALS))
        .map(it -> ((RexCall) it).getOperands())
        .filter(operands -> operands.stream().anyMatch(it -> it.isA(SqlKind.LITERAL)))
        .flatMap(List::stream)
        .map(it -> context.origin(it, input.columns()))
        .toList();
  }
}
