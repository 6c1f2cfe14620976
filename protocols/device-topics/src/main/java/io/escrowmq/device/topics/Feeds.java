package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Tracks the queues that connected sessions read, and the filters of those sessions. A queue has a feed as long as a filter covers its topic. Confined to the session event loop, except for {@link #wants} and {@link #arrived}.
 */
final class Feeds {

  final FilterTree tree = new FilterTree();

  /**
   * Feeds that may have new messages.
   */
  final Set<Feed> fresh = new LinkedHashSet<>();

  private final DeviceLog log;
  private final Mailbox mailbox;
  private final Map<String, List<Feed>> byTopic = new HashMap<>();
  private final Map<String, Integer> named = new ConcurrentHashMap<>();
  private final AtomicInteger wildcards = new AtomicInteger();
  private final Set<QueueId> arrivals = ConcurrentHashMap.newKeySet();

  Feeds(DeviceLog log, Mailbox mailbox) {
    this.log = log;
    this.mailbox = mailbox;
  }

  boolean wants(String topic) {
    return named.containsKey(topic) || (wildcards.get() > 0 && Reach.isOrdinary(topic));
  }

  void arrived(QueueId queue) {
    if (arrivals.add(queue)) {
      mailbox.execute(() -> look(queue));
    }
  }

  private void look(QueueId queue) {
    arrivals.remove(queue);
    if (wants(queue.topic())) {
      List<Feed> feeds = grow(queue.topic(), true);
      if (queue.queue() < feeds.size()) {
        fresh.add(feeds.get(queue.queue()));
      }
    }
  }

  /**
   * Creates a feed for each queue of the topic that has none.
   * @param awaited whether a filter existed before the queue, in which case the queue is read from its start
   */
  private List<Feed> grow(String topic, boolean awaited) {
    int queues = log.queues(topic);
    List<Feed> feeds = byTopic.getOrDefault(topic, List.of());
    Optional<String> level = queues > feeds.size() ? DevicePaths.levelOf(topic) : Optional.empty();
    if (level.isEmpty()) {
      return feeds;
    }
    List<Feed> more = new ArrayList<>(feeds);
    for (int number = feeds.size(); number < queues; number++) {
      QueueId queue = new QueueId(topic, number);
      more.add(new Feed(queue, level.get(), awaited ? 0 : log.bounds(queue).max()));
    }
    fresh.addAll(more.subList(feeds.size(), queues));
    byTopic.put(topic, more);
    return more;
  }

  /**
   * Starts reading for a non-shared filter. Changes nothing if it fails.
   */
  void open(Filter filter) {
    boolean all = DevicePaths.isAboutAllTopics(filter.text());
    String topic = DevicePaths.topicOf(filter.text());
    boolean awaited = all ? wildcards.get() > 0 : wants(topic);
    // Counts the filter before reading the queue bounds, so that every later message triggers a
    // notification.
    count(filter, 1);
    try {
      if (all) {
        log.topics().stream()
            .filter(Reach::isOrdinary)
            .forEach(it -> grow(it, awaited || named.containsKey(it)));
      } else {
        grow(topic, awaited);
      }
    } catch (RuntimeException e) {
      close(filter);
      throw e;
    }
  }

  /**
   * Reverses {@link #open}.
   */
  void close(Filter filter) {
    count(filter, -1);
    List<String> topics =
        DevicePaths.isAboutAllTopics(filter.text())
            ? List.copyOf(byTopic.keySet())
            : List.of(DevicePaths.topicOf(filter.text()));
    for (String topic : topics) {
      List<Feed> unread = wants(topic) ? null : byTopic.remove(topic);
      if (unread != null) {
        unread.forEach(feed -> feed.dropped = true);
      }
    }
  }

  private void count(Filter filter, int more) {
    if (DevicePaths.isAboutAllTopics(filter.text())) {
      wildcards.addAndGet(more);
    } else {
      named.merge(DevicePaths.topicOf(filter.text()), more, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  List<Feed> of(Reach reach) {
    return reach
        .among(byTopic.keySet())
        .flatMap(topic -> byTopic.getOrDefault(topic, List.of()).stream())
        .toList();
  }

  Stream<Feed> all() {
    return byTopic.values().stream().flatMap(List::stream);
  }

  /**
   * Returns the topics that filters name explicitly. Thread-safe.
   */
  List<String> named() {
    return List.copyOf(named.keySet());
  }
}
