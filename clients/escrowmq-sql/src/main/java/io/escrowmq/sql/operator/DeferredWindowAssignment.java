package io.escrowmq.sql.operator;

import io.escrowmq.sql.plan.WindowAssignment;
import io.escrowmq.sql.plan.WindowSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.Aggregate;
import org.apache.calcite.rel.core.Filter;
import org.apache.calcite.rel.core.Project;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * Recognizes an aggregate over a window function whose windows can be assigned after
 * repartitioning, by the aggregate itself. A row of a HOP is then repartitioned once instead of
 * once per window. This is possible if only projections and filters that do not read the window
 * columns lie between the window function and the aggregate.
 *
 * @param sources for each column of the aggregate's input, the column's index in the window
 *     function's result, or -1 if a projection computes the column
 */
record DeferredWindowAssignment(RelNode input, WindowAssignment assignment, List<Integer> sources) {
  static Optional<RelNode> inputOf(Aggregate aggregate) {
    return find(aggregate.getInput())
        .filter(it -> it.canBeAssignedBy(aggregate))
        .map(DeferredWindowAssignment::input);
  }

  private static Optional<DeferredWindowAssignment> find(RelNode node) {
    if (node instanceof WindowAssignment assignment) {
      return Optional.of(
          new DeferredWindowAssignment(
              assignment.defer(),
              assignment,
              ImmutableBitSet.range(node.getRowType().getFieldCount()).asList()));
    } else if (node instanceof Filter filter) {
      return find(filter.getInput())
          .filter(
              it -> !it.readsWindow(RelOptUtil.InputFinder.bits(filter.getCondition()).asList()))
          .map(it -> it.below(node, it.sources));
    } else if (node instanceof Project project && !project.containsOver()) {
      List<RexNode> computed =
          project.getProjects().stream().filter(it -> !(it instanceof RexInputRef)).toList();
      return find(project.getInput())
          .filter(it -> !it.readsWindow(RelOptUtil.InputFinder.bits(computed, null).asList()))
          .map(it ->
              it.below(
                  node,
                  project.getProjects().stream()
                      .map(each ->
                          each instanceof RexInputRef column
                              ? it.sources.get(column.getIndex())
                              : Integer.valueOf(-1))
                      .toList()));
    }
    return Optional.empty();
  }

  private DeferredWindowAssignment below(RelNode parent, List<Integer> parentSources) {
    return new DeferredWindowAssignment(
        parent.copy(parent.getTraitSet(), List.of(input)), assignment, parentSources);
  }

  private int windowStart() {
    return assignment.getInput().getRowType().getFieldCount();
  }

  private boolean readsWindow(List<Integer> columns) {
    return columns.stream().anyMatch(it -> sources.get(it) >= windowStart());
  }

  private boolean canBeAssignedBy(Aggregate aggregate) {
    Set<Integer> grouped = new HashSet<>();
    aggregate.getGroupSet().forEach(it -> grouped.add(sources.get(it)));
    boolean byWindow = grouped.remove(windowStart()) && grouped.remove(windowStart() + 1);
    grouped.remove(windowStart() + 2);
    return byWindow
        && aggregate.getAggCallList().stream().noneMatch(it -> readsWindow(it.getArgList()))
        && (assignment.call().spec().kind() != WindowSpec.Kind.SESSION
            || grouped.equals(Set.copyOf(assignment.call().partitionKey())));
  }
}
