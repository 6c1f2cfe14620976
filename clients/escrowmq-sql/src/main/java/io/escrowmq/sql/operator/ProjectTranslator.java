package io.escrowmq.sql.operator;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.streams.Stream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Filter;
import org.apache.calcite.rel.core.Project;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rel.type.RelDataTypeField;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.util.ImmutableBitSet;
import org.jspecify.annotations.Nullable;

/** Translates a SELECT list of scalar expressions. */
final class ProjectTranslator implements OperatorTranslator {
  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    if (!(node instanceof Project project) || project.containsOver()) {
      return Optional.empty();
    }
    List<RexNode> used = needed.asList().stream().map(project.getProjects()::get).toList();
    Relation input = context.translate(project.getInput(), RelOptUtil.InputFinder.bits(used, null));
    return Optional.of(
        apply(input, project.getProjects(), project.getRowType().getFieldNames(), needed, context));
  }

  /**
   * Returns a plan whose SELECT lists also pass on the timestamps of their inputs, after their own
   * columns, so that a step can find an ORIGINAL_TIME that the query does not select. No step
   * stores more columns.
   */
  static RelNode withTimeColumns(RelNode node) {
    if (node instanceof Filter filter) {
      return filter.copy(filter.getTraitSet(), List.of(withTimeColumns(filter.getInput())));
    }
    if (!(node instanceof Project project)) {
      return node;
    }
    RelNode input = withTimeColumns(project.getInput());
    List<RexNode> expressions = new ArrayList<>(project.getProjects());
    RelDataTypeFactory.Builder type =
        SqlTypes.FACTORY.builder().addAll(project.getRowType().getFieldList());
    for (RelDataTypeField field : input.getRowType().getFieldList()) {
      RexNode column = RexInputRef.of(field.getIndex(), input.getRowType());
      if (ValueKind.of(field.getType()) == ValueKind.TIMESTAMP && !expressions.contains(column)) {
        expressions.add(column);
        type.add(field);
      }
    }
    return project.copy(project.getTraitSet(), input, expressions, type.uniquify().build());
  }

  static Relation apply(
      Relation input,
      List<RexNode> expressions,
      List<String> names,
      ImmutableBitSet needed,
      TranslationContext context) {
    List<RelationColumn> columns = new ArrayList<>();
    List<Expression> compiled = new ArrayList<>();
    for (int i = 0; i < expressions.size(); i++) {
      RexNode expression = expressions.get(i);
      Expression value =
          ExpressionCompiler.isProcessingTime(expression)
              ? row -> null
              : context.expressions().compile(expression);
      compiled.add(
          needed.get(i) || input.roleOf(expression) == RelationColumn.Role.ORIGINAL_TIME
              ? value
              : row -> null);
      columns.add(
          new RelationColumn(
              names.get(i),
              expression.getType(),
              context.origin(expression, input.columns()),
              role(expression, input),
              input.windowSource(expression)));
    }
    List<Integer> sources =
        expressions.stream()
            .map(it -> it instanceof RexInputRef column ? column.getIndex() : -1)
            .toList();
    boolean isIdentity =
        sources.equals(IntStream.range(0, input.columns().size()).boxed().toList());
    Stream<Row> rows =
        isIdentity
            ? input.rows()
            : input.rows().map(ExpressionCompiler.rowOf(compiled), RowFormat.INSTANCE);
    return new Relation(
        rows, columns, input.graceMs(), input.window(), updateKey(input, sources), input.ties());
  }

  private static RelationColumn.Role role(RexNode expression, Relation input) {
    if (expression instanceof RexInputRef column) {
      return input.columns().get(column.getIndex()).role();
    }
    input.requireValues(RelOptUtil.InputFinder.bits(expression), ScriptPosition.of(expression));
    return ExpressionCompiler.isProcessingTime(expression)
        ? RelationColumn.Role.PROCESSING_TIME
        : RelationColumn.Role.VALUE;
  }

  /**
   * Returns the positions in the SELECT list of the input's {@code Relation.updateKey} columns. A
   * key column that is not selected becomes -1; the operator or INSERT that reads the result then
   * refuses the script.
   */
  private static @Nullable List<Integer> updateKey(Relation input, List<Integer> sources) {
    List<Integer> key = input.updateKey();
    return key == null ? null : key.stream().map(it -> it < 0 ? -1 : sources.indexOf(it)).toList();
  }
}
