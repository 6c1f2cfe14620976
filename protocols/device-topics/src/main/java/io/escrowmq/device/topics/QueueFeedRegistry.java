package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.TopicFilter;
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
 * Tracks the queues that connected sessions read, and the filters of those sessions. A queue has a
 * feed as long as a filter covers its topic. Confined to the session event loop, except for {@link
 * #isSubscribed} and {@link #onMessageArrived}.
 */
final class QueueFeedRegistry {

  final FilterTree tree = new FilterTree();

  /** Feeds that may have new messages. */
  final Set<QueueFeed> withNewMessages = new LinkedHashSet<>();

  private final DeviceLog log;
  private final SessionTaskQueue sessionTaskQueue;
  private final Map<String, List<QueueFeed>> byTopic = new HashMap<>();
  private final Map<String, Integer> namedTopics = new ConcurrentHashMap<>();
  private final AtomicInteger wildcards = new AtomicInteger();
  private final Set<QueueId> arrivals = ConcurrentHashMap.newKeySet();

  QueueFeedRegistry(DeviceLog log, SessionTaskQueue sessionTaskQueue) {
    this.log = log;
    this.sessionTaskQueue = sessionTaskQueue;
  }

  boolean isSubscribed(String topic) {
    return namedTopics.containsKey(topic)
        || (wildcards.get() > 0 && SubscribedTopics.matchesLeadingWildcard(topic));
  }

  void onMessageArrived(QueueId queue) {
    if (arrivals.add(queue)) {
      sessionTaskQueue.execute(() -> handleArrival(queue));
    }
  }

  private void handleArrival(QueueId queue) {
    arrivals.remove(queue);
    if (isSubscribed(queue.topic())) {
      List<QueueFeed> feeds = addMissingFeeds(queue.topic(), true);
      if (queue.queue() < feeds.size()) {
        withNewMessages.add(feeds.get(queue.queue()));
      }
    }
  }

  /**
   * Creates a feed for each queue of the topic that has none.
   *
   * @param fromStart whether a filter existed before the queue, in which case the queue is read
   *     from its start
   */
  private List<QueueFeed> addMissingFeeds(String topic, boolean fromStart) {
    int queues = log.queues(topic);
    List<QueueFeed> feeds = byTopic.getOrDefault(topic, List.of());
    Optional<String> level = queues > feeds.size() ? DevicePaths.levelOf(topic) : Optional.empty();
    if (level.isEmpty()) {
      return feeds;
    }
    List<QueueFeed> more = new ArrayList<>(feeds);
    for (int number = feeds.size(); number < queues; number++) {
      QueueId queue = new QueueId(topic, number);
      more.add(new QueueFeed(queue, level.get(), fromStart ? 0 : log.bounds(queue).max()));
    }
    withNewMessages.addAll(more.subList(feeds.size(), queues));
    byTopic.put(topic, more);
    return more;
  }

  /** Starts reading for a non-shared filter. Changes nothing if it fails. */
  void open(TopicFilter filter) {
    boolean all = DevicePaths.isAboutAllTopics(filter.text());
    String topic = DevicePaths.topicOf(filter.text());
    boolean fromStart = all ? wildcards.get() > 0 : isSubscribed(topic);
    // Counts the filter before reading the queue bounds, so that every later message triggers a
    // notification.
    count(filter, 1);
    try {
      if (all) {
        log.topics().stream()
            .filter(SubscribedTopics::matchesLeadingWildcard)
            .forEach(it -> addMissingFeeds(it, fromStart || namedTopics.containsKey(it)));
      } else {
        addMissingFeeds(topic, fromStart);
      }
    } catch (RuntimeException e) {
      close(filter);
      throw e;
    }
  }

  /** Reverses {@link #open}. */
  void close(TopicFilter filter) {
    count(filter, -1);
    List<String> topics =
        DevicePaths.isAboutAllTopics(filter.text())
            ? List.copyOf(byTopic.keySet())
            : List.of(DevicePaths.topicOf(filter.text()));
    for (String topic : topics) {
      List<QueueFeed> unread = isSubscribed(topic) ? null : byTopic.remove(topic);
      if (unread != null) {
        unread.forEach(feed -> feed.dropped = true);
      }
    }
  }

  private void count(TopicFilter filter, int more) {
    if (DevicePaths.isAboutAllTopics(filter.text())) {
      wildcards.addAndGet(more);
    } else {
      namedTopics.merge(
          DevicePaths.topicOf(filter.text()), more, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  List<QueueFeed> of(SubscribedTopics subscribedTopics) {
    return subscribedTopics
        .among(byTopic.keySet())
        .flatMap(topic -> byTopic.getOrDefault(topic, List.of()).stream())
        .toList();
  }

  Stream<QueueFeed> all() {
    return byTopic.values().stream().flatMap(List::stream);
  }

  /** Returns the topics that filters name explicitly. Thread-safe. */
  List<String> namedTopics() {
    return List.copyOf(namedTopics.keySet());
  }
}
