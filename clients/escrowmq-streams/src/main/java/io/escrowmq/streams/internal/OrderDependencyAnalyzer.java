package io.escrowmq.streams.internal;

import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.streams.runtime.CompiledTopology;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Decides whether a topology needs its events in arrival order. Every step needs that order unless
 * {@code COMMUTATIVE} or a store hint exempts the step, so a new operator is correct by default.
 */
public final class OrderDependencyAnalyzer {
  /**
   * Appended to the plan description of a topology that needs arrival order. The text changes the
   * plan's version, so that instances of older library releases, which do not keep that order, give
   * up their tasks.
   */
  public static final String DESCRIPTION = "  Each key receives its events in arrival order.\n";

  /** The state signatures of the steps whose final state is the same in any order. */
  private static final Pattern COMMUTATIVE =
      Pattern.compile(
          "keys|table loads .*|(count|sum) by .*|(left |outer )?join (within|between) .*");

  private OrderDependencyAnalyzer() {}

  /** Whether the results are the same for any order of the events of a step. */
  public static boolean isCommutative(
      StateCompatibilityChecker rules,
      List<TopologyNode> nodes,
      List<CompiledTopology.Step> steps) {
    boolean timed = steps.stream().anyMatch(CompiledTopology.TimerStep.class::isInstance);
    // Session windows are not commutative, because the sessions that are already open determine
    // whether an event is late.
    return rules.steps().stream()
            .filter(it -> !rules.hints().commutativeStores().contains(it.name()))
            .map(Plan.Step::meaning)
            .allMatch(it -> COMMUTATIVE.matcher(it).matches() && !it.contains(" in sessions "))
        && nodes.stream().noneMatch(it -> observesIntermediateValues(it, timed))
        && steps.stream()
            .noneMatch(
                it -> it instanceof CompiledTopology.Repartition step && !step.tables().isEmpty());
  }

  /**
   * Whether a step's results can depend on the intermediate values of an aggregate, and so on the
   * order of events. That is true of a step that deletes keys, that joins with a count, or that
   * follows a running sum other than by sending it to a topic. In a topology with timers ({@code
   * timed}), it is also true after a running count, because the order determines the event time of
   * each value.
   */
  private static boolean observesIntermediateValues(TopologyNode node, boolean timed) {
    for (TopologyNode predecessor : node.predecessors()) {
      String label = predecessor.label();
      if ((isRunning(label, timed) && !node.label().matches("(late )?to .*"))
          || node.label().startsWith("delete ")
          || (label.startsWith("count ") && node.predecessors().size() > 1)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isRunning(String label, boolean timed) {
    return (label.startsWith("sum ") || (timed && label.startsWith("count ")))
        && !label.endsWith("when closed");
  }
}
