package io.escrowmq.streams;

import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A step of a topology, as far as drawings and watermarks care.
 *
 * @param number in the order in which steps were made
 */
record Node(int number, String label, List<Node> before) {
  /** By number alone: comparing whole histories would take long. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Node that && number == that.number;
  }

  @Override
  public int hashCode() {
    return number;
  }

  /** Each step on a line, with those that it follows. */
  static String text(String application, List<Node> nodes) {
    StringBuilder text = new StringBuilder(application).append('\n');
    for (Node node : nodes) {
      text.append("  ").append(node.number).append(". ").append(node.label);
      boolean follows = node.before.size() == 1 && node.before.get(0).number == node.number - 1;
      if (!node.before.isEmpty() && !follows) {
        text.append(
            node.before.stream()
                .map(it -> "" + it.number)
                .collect(Collectors.joining(" and ", " (of ", ")")));
      }
      text.append('\n');
    }
    return text.toString();
  }

  /** Labels have no quotation marks: names of topics and steps cannot. */
  static String drawing(List<Node> nodes) {
    StringBuilder text = new StringBuilder("flowchart TD\n");
    for (Node node : nodes) {
      text.append("  n").append(node.number).append("[\"").append(node.label).append("\"]\n");
      node.before.forEach(it ->
          text.append("  n").append(it.number).append(" --> n").append(node.number).append('\n'));
    }
    return text.toString();
  }
}
