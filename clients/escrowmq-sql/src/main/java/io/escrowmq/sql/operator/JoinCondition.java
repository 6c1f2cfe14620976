package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * A join condition, split into the terms that AND combines. Column indexes refer to the left side's
 * columns, followed by the right side's columns.
 */
record JoinCondition(List<RexNode> conjuncts, int leftWidth) {

  /**
   * A term {@code left = right}. The column indexes in {@code left} refer to the join's left input,
   * and those in {@code right} to its right input.
   */
  record Equality(RexNode left, RexNode right) {

    /**
     * Returns the kind of value to which both sides are converted for the comparison, such as
     * DOUBLE for an integer and a double.
     */
    ValueKind kind() {
      List<ValueKind> kinds = List.of(ValueKind.of(left.getType()), ValueKind.of(right.getType()));
      return kinds.contains(ValueKind.DOUBLE)
          ? ValueKind.DOUBLE
          : kinds.contains(ValueKind.DECIMAL) ? ValueKind.DECIMAL : kinds.get(0);
    }

    /**
     * Wraps the expression of either side for use in a join key, so that equal numbers of different
     * types are encoded as equal bytes.
     */
    Expression asKey(Expression value) {
      return switch (kind()) {
        case DOUBLE ->
            row ->
                value.evaluate(row) instanceof Number it ? Double.valueOf(it.doubleValue()) : null;
        case DECIMAL ->
            row ->
                value.evaluate(row) instanceof Number it
                    ? SqlValues.toDecimal(it).stripTrailingZeros()
                    : null;
        default -> value;
      };
    }
  }

  static JoinCondition of(RexNode condition, RelNode left) {
    return new JoinCondition(RelOptUtil.conjunctions(condition), left.getRowType().getFieldCount());
  }

  JoinCondition where(Predicate<RexNode> test) {
    return new JoinCondition(conjuncts.stream().filter(test).toList(), leftWidth);
  }

  boolean readsOnlyLeft(RexNode expression) {
    int end = RelOptUtil.InputFinder.bits(expression).length();
    return end > 0 && end <= leftWidth;
  }

  boolean readsOnlyRight(RexNode expression) {
    return RelOptUtil.InputFinder.bits(expression).nextSetBit(0) >= leftWidth;
  }

  /**
   * Returns the columns of the left side that the condition reads, or that the operator after the
   * join reads ({@code needed}).
   */
  ImmutableBitSet leftColumns(ImmutableBitSet needed) {
    return needed.union(RelOptUtil.InputFinder.bits(conjuncts, null)).get(0, leftWidth);
  }

  ImmutableBitSet rightColumns(ImmutableBitSet needed) {
    return needed
        .union(RelOptUtil.InputFinder.bits(conjuncts, null))
        .except(ImmutableBitSet.range(leftWidth))
        .shift(-leftWidth);
  }

  /**
   * Returns the terms of the form {@code a = b} in which one operand reads only columns of the
   * right side, and the other is a constant or reads only columns of the left side.
   */
  List<Equality> equalities() {
    List<Equality> found = new ArrayList<>();
    for (RexNode conjunct : conjuncts) {
      for (int i = 0; conjunct.isA(SqlKind.EQUALS) && i < 2; i++) {
        RexNode left = ((RexCall) conjunct).getOperands().get(i);
        RexNode right = ((RexCall) conjunct).getOperands().get(1 - i);
        if (RelOptUtil.InputFinder.bits(left).length() <= leftWidth && readsOnlyRight(right)) {
          found.add(new Equality(left, RexUtil.shift(right, -leftWidth)));
        }
      }
    }
    return found;
  }

  /** Compiles the condition for rows with the columns of both sides. */
  Predicate<Row> compile(Relation joined, TranslationContext context) {
    joined.requireValues(RelOptUtil.InputFinder.bits(conjuncts, null), ScriptPosition.UNKNOWN);
    List<Expression> tests = conjuncts.stream().map(context.expressions()::compile).toList();
    conjuncts.forEach(it -> context.addToLineage(context.origin(it, joined.columns())));
    return row -> {
      for (Expression test : tests) {
        if (!test.isTrue(row)) {
          return false;
        }
      }
      return true;
    };
  }
}
