package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.calcite.rel.BiRel;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Correlate;
import org.apache.calcite.rel.core.Filter;
import org.apache.calcite.rel.core.Join;
import org.apache.calcite.rel.core.JoinRelType;
import org.apache.calcite.rel.core.Project;
import org.apache.calcite.rel.core.Uncollect;
import org.apache.calcite.rel.core.Values;
import org.apache.calcite.rex.RexCorrelVariable;
import org.apache.calcite.rex.RexFieldAccess;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.util.ImmutableBitSet;
import org.jspecify.annotations.Nullable;

/** Translates a join with UNNEST, whose right side computes a list of rows from each left row. */
final class UnnestTranslator implements OperatorTranslator {
  /**
   * A compiled node of the join's right side: the function that computes its rows from one left
   * row, and its columns.
   */
  private record Expansion(Function<Row, List<Row>> rows, List<RelationColumn> columns) {}

  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    if (!(node instanceof BiRel join) || !isUnnest(join.getRight())) {
      return Optional.empty();
    }
    boolean outer = isOuter(join, context);
    ImmutableBitSet read =
        join instanceof Correlate correlate ? correlate.getRequiredColumns() : ImmutableBitSet.of();
    Relation left =
        context.appendOnly(
            join.getLeft(),
            needed.get(0, join.getLeft().getRowType().getFieldCount()).union(read),
            "UNNEST");
    Expansion right = expansion(join.getRight(), left.columns(), context);
    List<Row> unmatched = outer ? List.of(Row.nulls(right.columns().size())) : List.of();
    return Optional.of(
        left.with(
            left.rows()
                .flatMap(
                    row -> {
                      List<Row> elements = right.rows().apply(row);
                      return (elements.isEmpty() ? unmatched : elements)
                          .stream().map(row::concat).toList();
                    },
                    RowFormat.INSTANCE),
            concat(left.columns(), right.columns())));
  }

  static boolean isUnnest(RelNode node) {
    return node instanceof Uncollect
        || (((node instanceof Project project && !project.containsOver()) || node instanceof Filter)
            && isUnnest(node.getInput(0)));
  }

  private static boolean isOuter(BiRel node, TranslationContext context) {
    if (node instanceof Join join
        && (join.getJoinType() != JoinRelType.INNER || !join.getCondition().isAlwaysTrue())) {
      throw context.refuse(
          node,
          "this join with UNNEST is not supported; use CROSS JOIN UNNEST, and put the condition into WHERE");
    }
    return node instanceof Correlate correlate && correlate.getJoinType() == JoinRelType.LEFT;
  }

  private static Expansion expansion(
      RelNode node, List<RelationColumn> left, TranslationContext context) {
    if (node instanceof Values) {
      return new Expansion(row -> List.of(Row.of()), List.of());
    }
    Expansion input = expansion(node.getInput(0), left, context);
    // Expressions are evaluated on a row that has this node's input columns, followed by the left
    // row's columns. Rewrite references to the left row to those indexes.
    RexShuttle appendLeft =
        new RexShuttle() {
          @Override
          public RexNode visitFieldAccess(RexFieldAccess access) {
            return access.getReferenceExpr() instanceof RexCorrelVariable
                ? new RexInputRef(
                    input.columns().size() + access.getField().getIndex(), access.getType())
                : super.visitFieldAccess(access);
          }
        };
    if (node instanceof Filter filter) {
      RexNode condition = filter.getCondition().accept(appendLeft);
      Expression test = context.expressions().compile(condition);
      context.addToLineage(context.origin(condition, concat(input.columns(), left)));
      return new Expansion(
          row ->
              input.rows().apply(row).stream().filter(it -> test.isTrue(it.concat(row))).toList(),
          input.columns());
    } else if (node instanceof Project project) {
      List<RexNode> expressions = appendLeft.visitList(project.getProjects());
      Function<Row, Row> select =
          ExpressionCompiler.rowOf(
              expressions.stream().map(context.expressions()::compile).toList());
      return new Expansion(
          row -> input.rows().apply(row).stream().map(it -> select.apply(it.concat(row))).toList(),
          columns(node, i -> context.origin(expressions.get(i), concat(input.columns(), left))));
    }
    if (input.columns().size() != 1) {
      throw context.refuse(node, "UNNEST takes one ARRAY or MAP; write one UNNEST for each");
    }
    return new Expansion(
        row -> elements(input.rows().apply(row).get(0).get(0), (Uncollect) node),
        columns(node, i -> "UNNEST(" + input.columns().get(0).origin() + ")." + i));
  }

  private static List<Row> elements(@Nullable Object collection, Uncollect unnest) {
    List<Row> rows = new ArrayList<>();
    if (collection instanceof Map<?, ?> map) {
      map.forEach((key, value) -> rows.add(Row.of(key, value)));
    } else if (collection instanceof List<?> list) {
      Row nulls = Row.nulls(unnest.getRowType().getFieldCount() - (unnest.withOrdinality ? 1 : 0));
      list.forEach(
          it -> rows.add(it instanceof Row fields ? fields : it == null ? nulls : Row.of(it)));
    }
    for (int i = 0; unnest.withOrdinality && i < rows.size(); i++) {
      rows.set(i, rows.get(i).concat(Row.of(i + 1L)));
    }
    return rows;
  }

  private static List<RelationColumn> columns(RelNode node, Function<Integer, String> origins) {
    return node.getRowType().getFieldList().stream()
        .map(it -> RelationColumn.of(it, origins.apply(it.getIndex())))
        .toList();
  }

  private static List<RelationColumn> concat(
      List<RelationColumn> first, List<RelationColumn> second) {
    List<RelationColumn> all = new ArrayList<>(first);
    all.addAll(second);
    return all;
  }
}
