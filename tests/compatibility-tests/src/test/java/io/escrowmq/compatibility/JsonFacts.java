package io.escrowmq.compatibility;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * Flattens JSON to one line for each value. A later release may add fields, so tests compare these
 * lines and not whole documents.
 */
final class JsonFacts {
  private JsonFacts() {}

  static List<String> of(String path, JsonNode node) {
    return of(path, node, Set.of());
  }

  /**
   * Returns the lines of a node.
   *
   * @param variable names of the fields whose lines contain only the type of the value
   */
  static List<String> of(String path, JsonNode node, Set<String> variable) {
    List<String> lines = new ArrayList<>();
    if (node.isObject()) {
      node.forEachEntry((name, value) -> {
        if (variable.contains(name)) {
          lines.add(path + " " + name + ": any " + value.getNodeType());
        } else {
          lines.addAll(of(path + " " + name, value, variable));
        }
      });
    } else if (node.isArray()) {
      for (int i = 0; i < node.size(); i++) {
        lines.addAll(of(path + " " + i, node.get(i), variable));
      }
    } else {
      lines.add(path + ": " + node);
    }
    return lines;
  }
}
