package io.escrowmq.sql.operator;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.InvalidScriptException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Filter;
import org.apache.calcite.rel.core.Project;
import org.apache.calcite.rel.logical.LogicalFilter;
import org.apache.calcite.rel.logical.LogicalProject;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexOver;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.util.ImmutableBitSet;
import org.jspecify.annotations.Nullable;

/**
 * Translates a SELECT list with OVER, together with a WHERE of the enclosing query that limits a
 * ROW_NUMBER. OVER calls with the same window share a step, which appends their results to the
 * input's columns.
 */
final class OverTranslator implements OperatorTranslator {

  /**
   * A condition such as {@code WHERE rank <= 10}: the column that has the ROW_NUMBER call, and the
   * highest row number that passes.
   */
  private record RankLimit(int column, RexOver call, long max) {}

  @Override
  public Optional<Relation> translate(
      RelNode node, ImmutableBitSet needed, TranslationContext context) {
    if (node instanceof Project project && project.containsOver()) {
      return Optional.of(select(project, needed, null, context));
    }
    if (node instanceof Filter filter
        && context.expandView(filter.getInput()) instanceof Project project) {
      if (filter.getCondition() instanceof RexInputRef column
          && isTestOfCalls(project.getProjects().get(column.getIndex()))) {
        return Optional.of(context.translate(asSubquery(project, column.getIndex()), needed));
      }
      return RelOptUtil.conjunctions(filter.getCondition()).stream()
          .flatMap(it -> limits(it, project, context).stream())
          .min(Comparator.comparingLong(RankLimit::max))
          .map(limit -> limited(filter, project, limit, needed, context));
    }
    return Optional.empty();
  }

  private static boolean isTestOfCalls(RexNode expression) {
    return !(expression instanceof RexOver) && RexOver.containsOver(expression);
  }

  /**
   * Calcite plans QUALIFY as a filter on a boolean column. Returns an equivalent plan: a subquery
   * that computes the OVER calls as columns, followed by a WHERE on those columns.
   */
  private static RelNode asSubquery(Project project, int conditionColumn) {
    List<RexNode> columns =
        new ArrayList<>(
            project.getCluster().getRexBuilder().identityProjects(project.getInput().getRowType()));
    columns.addAll(callsIn(project.getProjects()));
    List<RexNode> outer =
        project.getProjects().stream()
            .map(it ->
                replaceCalls(it, call -> new RexInputRef(columns.indexOf(call), call.getType())))
            .toList();
    RelNode subquery =
        LogicalProject.create(
            project.getInput(),
            List.of(),
            columns,
            RexUtil.createStructType(SqlTypes.FACTORY, columns),
            Set.of());
    return project.copy(
        project.getTraitSet(),
        LogicalFilter.create(
            subquery,
            RexUtil.flatten(project.getCluster().getRexBuilder(), outer.get(conditionColumn))),
        outer,
        project.getRowType());
  }

  private static Set<RexOver> callsIn(List<RexNode> expressions) {
    Set<RexOver> found = new LinkedHashSet<>();
    expressions.forEach(it ->
        replaceCalls(
            it,
            call -> {
              found.add(call);
              return call;
            }));
    return found;
  }

  private static List<RankLimit> limits(
      RexNode conjunct, Project project, TranslationContext context) {
    List<RankLimit> limits = new ArrayList<>();
    for (int i = 0; conjunct.isA(SqlKind.BINARY_COMPARISON) && i < 2; i++) {
      List<RexNode> operands = ((RexCall) conjunct).getOperands();
      SqlKind comparison = i == 0 ? conjunct.getKind() : conjunct.getKind().reverse();
      if (operands.get(i) instanceof RexInputRef column
          && project.getProjects().get(column.getIndex()) instanceof RexOver call
          && call.isA(SqlKind.ROW_NUMBER)
          && Set.of(SqlKind.EQUALS, SqlKind.LESS_THAN, SqlKind.LESS_THAN_OR_EQUAL)
              .contains(comparison)) {
        ConstantOperands.valueOf(operands.get(1 - i), ValueKind.INTEGER, context.expressions())
            .ifPresent(it ->
                limits.add(
                    new RankLimit(
                        column.getIndex(), call, comparison == SqlKind.LESS_THAN ? it - 1 : it)));
      }
    }
    return limits;
  }

  private static Relation limited(
      Filter filter,
      Project project,
      RankLimit limit,
      ImmutableBitSet needed,
      TranslationContext context) {
    ImmutableBitSet read = RelOptUtil.InputFinder.bits(filter.getCondition());
    Relation ranked = select(project, needed.union(read), limit, context);
    List<Integer> key = ranked.updateKey();
    if (key != null && !key.containsAll(read.clear(limit.column()).asList())) {
      throw context.refuse(
          filter.getCondition(),
          "the rows of this ranking are updated, so WHERE may test only the row number and the PARTITION BY columns; filter before the ranking, or rank within windows");
    }
    return FilterTranslator.apply(ranked, filter.getCondition(), context);
  }

  private static Relation select(
      Project project,
      ImmutableBitSet needed,
      @Nullable RankLimit limit,
      TranslationContext context) {
    List<RexNode> used = needed.asList().stream().map(project.getProjects()::get).toList();
    ImmutableBitSet read = RelOptUtil.InputFinder.bits(used, null);
    Relation relation = context.appendOnly(project.getInput(), read, "OVER");
    int width = relation.columns().size();
    List<RexNode> appended = new ArrayList<>();
    for (List<RexOver> calls : steps(used, limit)) {
      OverPartitions input =
          new OverPartitions(
              StoredColumns.of(
                  relation, read.union(ImmutableBitSet.range(width, width + appended.size()))),
              calls.get(0).getWindow(),
              context);
      try {
        relation =
            limit != null && calls.contains(limit.call()) && !input.isRunning()
                ? new TopNBuilder(input, context).build(limit.call(), limit.max())
                : new OverAggregateBuilder(input.inTimeOrder(), calls, context).build();
      } catch (InvalidScriptException e) {
        throw e.orAt(context.position(project));
      }
      appended.addAll(calls);
      if (relation.updateKey() != null) {
        appended.addAll(input.window().partitionKeys);
      }
    }
    RexBuilder builder = project.getCluster().getRexBuilder();
    Function<RexNode, RexNode> result =
        it ->
            appended.contains(it)
                ? new RexInputRef(width + appended.indexOf(it), it.getType())
                : builder.makeNullLiteral(it.getType());
    List<RexNode> expressions =
        project.getProjects().stream()
            .map(it -> appended.contains(it) ? result.apply(it) : replaceCalls(it, result::apply))
            .toList();
    return ProjectTranslator.apply(
        relation, expressions, project.getRowType().getFieldNames(), needed, context);
  }

  /**
   * Groups the OVER calls so that one processor can compute each group. A ROW_NUMBER that a WHERE
   * limits is the last group, because its processor may drop rows that the other calls need.
   */
  private static List<List<RexOver>> steps(List<RexNode> expressions, @Nullable RankLimit limit) {

    List<List<RexOver>> steps =
        new ArrayList<>(
            callsIn(expressions).stream()
                .filter(it -> limit == null || !it.equals(limit.call()))
                .collect(
                    Collectors.groupingBy(
                        it ->
                            List.<Object>of(
                                it.getWindow(), it.isA(SqlKind.LAG), it.isA(SqlKind.ROW_NUMBER)),
                        LinkedHashMap::new,
                        Collectors.toList()))
                .values());
    if (limit != null) {
      steps.add(List.of(limit.call()));
    }
    return steps;
  }

  private static RexNode replaceCalls(RexNode expression, Function<RexOver, RexNode> replacement) {
    return expression.accept(
        new RexShuttle() {
          @Override
          public RexNode visitOver(RexOver call) {
            return replacement.apply(call);
          }
        });
  }
}
