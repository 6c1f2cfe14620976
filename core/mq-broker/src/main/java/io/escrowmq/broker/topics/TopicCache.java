package io.escrowmq.broker.topics;

import io.escrowmq.spi.protocol.TopicConfig;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The topics by name. The sorted list is built once after each change rather than on every call,
 * because the console and the metrics request it every few seconds. Thread-safe.
 */
final class TopicCache {

  private final Consumer<TopicConfig> beforePut;
  private final Map<String, TopicConfig> topics = new ConcurrentHashMap<>();

  /**
   * The version of the map. Incremented only after a change, so that a sorted list that is tagged
   * with a version includes all changes up to that version.
   */
  private final AtomicLong changes = new AtomicLong();

  private volatile SortedTopics sortedTopics = new SortedTopics(-1, List.of());

  private record SortedTopics(long changes, List<TopicConfig> topics) {}

  TopicCache(Consumer<TopicConfig> beforePut) {
    this.beforePut = beforePut;
  }

  @Nullable TopicConfig find(String name) {
    return topics.get(name);
  }

  int count() {
    return topics.size();
  }

  /** Returns all topics in name order. */
  List<TopicConfig> all() {
    long now = changes.get();
    SortedTopics known = sortedTopics;
    if (known.changes() != now) {
      known =
          new SortedTopics(
              now,
              topics.values().stream().sorted(Comparator.comparing(TopicConfig::name)).toList());
      sortedTopics = known;
    }
    return known.topics();
  }

  void put(TopicConfig topic) {
    beforePut.accept(topic);
    topics.put(topic.name(), topic);
    changes.incrementAndGet();
  }

  void remove(String name) {
    topics.remove(name);
    changes.incrementAndGet();
  }
}
