package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.QueueOffsets;
import io.escrowmq.device.topics.rows.SubscribedTopics;
import io.escrowmq.device.topics.runtime.SessionTaskQueue;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.storage.QueueId;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the topics that connected sessions read, and the filters of those sessions. A topic has a
 * feed as long as a filter covers the topic. Confined to the session event loop, except for {@link
 * #isSubscribed} and {@link #onMessageArrived}.
 */
final class TopicFeedRegistry {

  private static final int MAX_SNAPSHOT_READS = 10;

  final FilterTree tree = new FilterTree();

  /** The topics that may have messages which their head reader has not read yet. */
  final Set<TopicFeed> withNewMessages = new LinkedHashSet<>();

  private final DeviceLog log;
  private final SessionTaskQueue sessionTaskQueue;
  private final Map<String, TopicFeed> byTopic = new HashMap<>();
  private final Map<String, Integer> namedTopics = new ConcurrentHashMap<>();
  private final AtomicInteger wildcards = new AtomicInteger();
  private final Set<String> arrivals = ConcurrentHashMap.newKeySet();

  TopicFeedRegistry(DeviceLog log, SessionTaskQueue sessionTaskQueue) {
    this.log = log;
    this.sessionTaskQueue = sessionTaskQueue;
  }

  boolean isSubscribed(String topic) {
    return namedTopics.containsKey(topic)
        || (wildcards.get() > 0 && SubscribedTopics.matchesLeadingWildcard(topic));
  }

  void onMessageArrived(QueueId queue) {
    if (arrivals.add(queue.topic())) {
      sessionTaskQueue.execute(() -> handleArrival(queue.topic()));
    }
  }

  private void handleArrival(String topic) {
    arrivals.remove(topic);
    if (isSubscribed(topic)) {
      addMissingFeed(topic, true);
      Optional.ofNullable(byTopic.get(topic)).ifPresent(withNewMessages::add);
    }
  }

  /**
   * Creates the topic's feed, if the topic exists and has no feed yet.
   *
   * @param fromStart whether a filter existed before the topic, in which case the topic is read
   *     from its start
   */
  private void addMissingFeed(String topic, boolean fromStart) {
    int queues = byTopic.containsKey(topic) ? 0 : log.queues(topic);
    Optional<String> level = queues > 0 ? DevicePaths.levelOf(topic) : Optional.empty();
    if (level.isPresent()) {
      TopicFeed feed =
          new TopicFeed(
              topic,
              level.get(),
              fromStart ? new QueueOffsets(new long[queues]) : snapshotOfEnds(topic));
      byTopic.put(topic, feed);
      withNewMessages.add(feed);
    }
  }

  /**
   * Returns a consistent snapshot of a topic's end offsets. The offsets are reread, a limited
   * number of times, until they stop changing; a single pass could include a message of one queue
   * and miss an earlier message of another.
   */
  QueueOffsets snapshotOfEnds(String topic) {
    QueueOffsets ends = endsOf(log, topic);
    for (int reads = 1; reads < MAX_SNAPSHOT_READS && ends.queues() > 1; reads++) {
      QueueOffsets later = endsOf(log, topic);
      if (ends.hasReached(later)) {
        break;
      }
      ends = later;
    }
    return ends;
  }

  /** Reads the end offset of each queue of a topic, one after another. Blocks. */
  static QueueOffsets endsOf(DeviceLog log, String topic) {
    long[] ends = new long[log.queues(topic)];
    Arrays.setAll(ends, queue -> log.bounds(new QueueId(topic, queue)).max());
    return new QueueOffsets(ends);
  }

  /**
   * Registers a non-shared filter, and creates the missing feeds of the topics that it covers.
   * Changes nothing on failure.
   */
  void open(TopicFilter filter) {
    boolean all = DevicePaths.startsWithWildcard(filter.text());
    String topic = DevicePaths.topicOf(filter.text());
    boolean fromStart = all ? wildcards.get() > 0 : isSubscribed(topic);
    // Counts the filter before reading the queue bounds, so that every later message triggers a
    // notification.
    count(filter, 1);
    try {
      if (all) {
        log.topics().stream()
            .filter(SubscribedTopics::matchesLeadingWildcard)
            .forEach(it -> addMissingFeed(it, fromStart || namedTopics.containsKey(it)));
      } else {
        addMissingFeed(topic, fromStart);
      }
    } catch (RuntimeException e) {
      close(filter);
      throw e;
    }
  }

  /** Reverses {@link #open}. */
  void close(TopicFilter filter) {
    count(filter, -1);
    List<String> topics = List.of(DevicePaths.topicOf(filter.text()));
    if (DevicePaths.startsWithWildcard(filter.text())) {
      topics = wildcards.get() > 0 ? List.of() : List.copyOf(byTopic.keySet());
    }
    for (String topic : topics) {
      TopicFeed unread = isSubscribed(topic) ? null : byTopic.remove(topic);
      if (unread != null) {
        unread.dropped = true;
      }
    }
  }

  private void count(TopicFilter filter, int more) {
    if (DevicePaths.startsWithWildcard(filter.text())) {
      wildcards.addAndGet(more);
    } else {
      namedTopics.merge(
          DevicePaths.topicOf(filter.text()), more, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  List<TopicFeed> of(SubscribedTopics subscribedTopics) {
    return subscribedTopics
        .among(byTopic.keySet())
        .flatMap(topic -> Stream.ofNullable(byTopic.get(topic)))
        .toList();
  }

  @Nullable TopicFeed find(String topic) {
    return byTopic.get(topic);
  }

  Stream<TopicFeed> all() {
    return byTopic.values().stream();
  }

  /** Returns the topics that filters name explicitly. Thread-safe. */
  List<String> namedTopics() {
    return List.copyOf(namedTopics.keySet());
  }
}
