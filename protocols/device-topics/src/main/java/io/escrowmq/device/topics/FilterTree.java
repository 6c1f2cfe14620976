package io.escrowmq.device.topics;

import io.escrowmq.spi.protocol.DevicePaths;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A trie that finds the filters matching a path, in a time that is independent of the total number
 * of filters.
 */
final class FilterTree {

  private final Node root = new Node();

  /**
   * The node for one level of a filter. Most nodes have only children or only subscriptions, so
   * both collections are created on demand.
   */
  private static final class Node {
    private Map<String, Node> children = Map.of();
    private Set<ActiveSubscription> subscriptions = Set.of();
  }

  void add(ActiveSubscription subscription) {
    Node node = root;
    for (String level : DevicePaths.levels(subscription.filter.text())) {
      if (node.children.isEmpty()) {
        node.children = new HashMap<>(2);
      }
      node = node.children.computeIfAbsent(level, _ -> new Node());
    }
    if (node.subscriptions.isEmpty()) {
      node.subscriptions = new LinkedHashSet<>(2);
    }
    node.subscriptions.add(subscription);
  }

  void remove(ActiveSubscription subscription) {
    remove(root, DevicePaths.levels(subscription.filter.text()), subscription);
  }

  private static void remove(Node node, List<String> levels, ActiveSubscription subscription) {
    if (levels.isEmpty()) {
      if (node.subscriptions.contains(subscription)) {
        node.subscriptions.remove(subscription);
      }
      return;
    }
    Node next = node.children.get(levels.getFirst());
    if (next != null) {
      remove(next, levels.subList(1, levels.size()), subscription);
      if (next.subscriptions.isEmpty() && next.children.isEmpty()) {
        node.children.remove(levels.getFirst());
      }
    }
  }

  /** Returns the filters that match a path, grouped by session. */
  Map<ConnectedSession, List<ActiveSubscription>> match(String path) {
    Map<ConnectedSession, List<ActiveSubscription>> found = new LinkedHashMap<>();
    List<String> levels = DevicePaths.levels(path);
    if (path.startsWith("$")) {
      collect(root.children.get(levels.getFirst()), levels, 1, found);
    } else {
      collect(root, levels, 0, found);
    }
    return found;
  }

  private static void collect(
      @Nullable Node node,
      List<String> levels,
      int depth,
      Map<ConnectedSession, List<ActiveSubscription>> found) {
    if (node == null) {
      return;
    }
    add(node.children.get(DevicePaths.ALL), found);
    if (depth == levels.size()) {
      add(node, found);
    } else {
      collect(node.children.get(levels.get(depth)), levels, depth + 1, found);
      collect(node.children.get(DevicePaths.ONE), levels, depth + 1, found);
    }
  }

  private static void add(
      @Nullable Node node, Map<ConnectedSession, List<ActiveSubscription>> found) {
    if (node != null) {
      for (ActiveSubscription subscription : node.subscriptions) {
        found.computeIfAbsent(subscription.session, _ -> new ArrayList<>(1)).add(subscription);
      }
    }
  }
}
