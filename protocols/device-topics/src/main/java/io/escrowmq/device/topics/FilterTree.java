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
 * A trie that finds the filters matching a path, in a time that is independent of the total number of filters.
 */
final class FilterTree {

  private final Node root = new Node();

  private static final class Node {
    private final Map<String, Node> below = new HashMap<>(2);
    private final Set<Subscribed> here = new LinkedHashSet<>(2);
  }

  void add(Subscribed subscribed) {
    Node node = root;
    for (String level : DevicePaths.levels(subscribed.filter.text())) {
      node = node.below.computeIfAbsent(level, _ -> new Node());
    }
    node.here.add(subscribed);
  }

  void remove(Subscribed subscribed) {
    remove(root, DevicePaths.levels(subscribed.filter.text()), subscribed);
  }

  private static void remove(Node node, List<String> levels, Subscribed subscribed) {
    if (levels.isEmpty()) {
      node.here.remove(subscribed);
      return;
    }
    Node next = node.below.get(levels.getFirst());
    if (next != null) {
      remove(next, levels.subList(1, levels.size()), subscribed);
      if (next.here.isEmpty() && next.below.isEmpty()) {
        node.below.remove(levels.getFirst());
      }
    }
  }

  /**
   * Returns the filters that match a path, grouped by session.
   */
  Map<Session, List<Subscribed>> match(String path) {
    Map<Session, List<Subscribed>> found = new LinkedHashMap<>();
    List<String> levels = DevicePaths.levels(path);
    if (path.startsWith("$")) {
      collect(root.below.get(levels.getFirst()), levels, 1, found);
    } else {
      collect(root, levels, 0, found);
    }
    return found;
  }

  private static void collect(
      @Nullable Node node, List<String> levels, int depth, Map<Session, List<Subscribed>> found) {
    if (node == null) {
      return;
    }
    add(node.below.get(DevicePaths.ALL), found);
    if (depth == levels.size()) {
      add(node, found);
    } else {
      collect(node.below.get(levels.get(depth)), levels, depth + 1, found);
      collect(node.below.get(DevicePaths.ONE), levels, depth + 1, found);
    }
  }

  private static void add(@Nullable Node node, Map<Session, List<Subscribed>> found) {
    if (node != null) {
      for (Subscribed subscribed : node.here) {
        found.computeIfAbsent(subscribed.session, _ -> new ArrayList<>(1)).add(subscribed);
      }
    }
  }
}
