package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.QueueOffsets;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The messages that were stored before a session subscribed, and that the session had not yet
 * processed at that time. These messages must be delivered before the new subscription's retained
 * messages, which may be newer. The filters of one SUBSCRIBE packet share instances.
 */
final class SubscriptionBacklog {
  private final Map<String, QueueOffsets> endsByTopic = new HashMap<>(0);
  private @Nullable Map<QueueId, Long> startOffsets;

  /**
   * Adds a topic to the backlog, unless the session has been offered all of the topic's messages
   * below the given offsets.
   */
  void add(ConnectedSession session, TopicFeed feed, QueueOffsets ends) {
    if (!hasReached(session, feed, ends)) {
      endsByTopic.put(feed.topic, ends);
    }
  }

  private static boolean hasReached(ConnectedSession session, TopicFeed feed, QueueOffsets ends) {
    CatchUpCursor catchUpCursor = session.catchUpCursors.get(feed.topic);
    return (catchUpCursor == null ? feed.head : catchUpCursor.cursor).hasReached(ends);
  }

  /**
   * Returns the start offsets of a new filter. Call before the session is offered more messages.
   */
  Map<QueueId, Long> startOffsets() {
    if (startOffsets == null) {
      Map<QueueId, Long> offsets = new HashMap<>();
      endsByTopic.forEach((topic, ends) ->
          IntStream.range(0, ends.queues())
              .filter(it -> ends.get(it) > 0)
              .forEach(it -> offsets.put(new QueueId(topic, it), ends.get(it))));
      startOffsets = Map.copyOf(offsets);
    }
    return startOffsets;
  }

  /** Returns whether a message is older than the subscription. */
  boolean contains(QueueId queue, long offset) {
    QueueOffsets ends = endsByTopic.get(queue.topic());
    return ends != null && offset < ends.get(queue.queue());
  }

  /**
   * Records that the message at this offset is held back until some subscription of the session has
   * sent its retained messages. If that message is newer than this subscription, the backlog stops
   * waiting for the message's topic, because the topic is delivered in order and cannot advance.
   */
  void onWaiting(QueueId queue, long offset) {
    if (!contains(queue, offset)) {
      endsByTopic.remove(queue.topic());
    }
  }

  /** Returns whether the session has been offered the backlog of all topics that can be read. */
  boolean isDelivered(
      ConnectedSession session, TopicFeedRegistry feeds, Predicate<String> readable) {
    for (Iterator<Map.Entry<String, QueueOffsets>> topics = endsByTopic.entrySet().iterator();
        topics.hasNext(); ) {
      Map.Entry<String, QueueOffsets> next = topics.next();
      TopicFeed feed = feeds.find(next.getKey());
      if (feed != null
          && readable.test(feed.topic)
          && !hasReached(session, feed, next.getValue())) {
        return false;
      }
      topics.remove();
    }
    return true;
  }
}
