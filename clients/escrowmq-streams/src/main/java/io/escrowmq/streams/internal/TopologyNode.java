package io.escrowmq.streams.internal;

import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A step of a topology, as used by descriptions, diagrams and watermarks.
 *
 * @param number the step's position in creation order
 */
public record TopologyNode(int number, String label, List<TopologyNode> predecessors) {
  /**
   * Compares only the step numbers. The record's default would compare all preceding steps
   * recursively, which is slow.
   */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TopologyNode that && number == that.number;
  }

  @Override
  public int hashCode() {
    return number;
  }

  /**
   * Returns one line per step. A line lists the step's predecessors, unless the only predecessor is
   * on the line above.
   */
  public static String text(String application, List<TopologyNode> nodes) {
    StringBuilder text = new StringBuilder(application).append('\n');
    for (TopologyNode node : nodes) {
      text.append("  ").append(node.number).append(". ").append(node.label);
      boolean follows =
          node.predecessors.size() == 1 && node.predecessors.get(0).number == node.number - 1;
      if (!node.predecessors.isEmpty() && !follows) {
        text.append(
            node.predecessors.stream()
                .map(it -> "" + it.number)
                .collect(Collectors.joining(" and ", " (of ", ")")));
      }
      text.append('\n');
    }
    return text.toString();
  }

  /**
   * Returns a Mermaid diagram. Labels need no escaping, because names of topics and steps cannot
   * contain quotation marks.
   */
  public static String mermaidDiagram(List<TopologyNode> nodes) {
    StringBuilder text = new StringBuilder("flowchart TD\n");
    for (TopologyNode node : nodes) {
      text.append("  n").append(node.number).append("[\"").append(node.label).append("\"]\n");
      node.predecessors.forEach(it ->
          text.append("  n").append(it.number).append(" --> n").append(node.number).append('\n'));
    }
    return text.toString();
  }
}
