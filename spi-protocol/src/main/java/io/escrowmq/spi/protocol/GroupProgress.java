package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Administration of consumer group offsets. Blocking and thread-safe. */
public interface GroupProgress {

  /** Returns a consumer group's committed offsets. */
  Map<QueueId, Long> of(String consumerGroup);

  /**
   * Returns the committed offsets of all consumer groups, in name order, from one scan of the
   * store.
   */
  Map<String, Map<QueueId, Long>> all();

  /**
   * Returns the committed offsets in the queues of a topic, by group. Groups without an offset in
   * the topic are omitted.
   */
  default Map<String, Map<QueueId, Long>> ofTopic(String topic) {
    return ofTopics(Set.of(topic));
  }

  /** Like {@link #ofTopic} for several topics. A broker reads only the offsets in these topics. */
  default Map<String, Map<QueueId, Long>> ofTopics(Set<String> topics) {
    Map<String, Map<QueueId, Long>> found = new TreeMap<>();
    all()
        .forEach((group, offsets) -> {
          Map<QueueId, Long> there = new HashMap<>(offsets);
          there.keySet().removeIf(queue -> !topics.contains(queue.topic()));
          if (!there.isEmpty()) {
            found.put(group, there);
          }
        });
    return found;
  }

  /**
   * Returns a consumer group's position in every readable queue of these topics. Topics that do not
   * exist are omitted.
   */
  default Map<QueueId, Place> places(String consumerGroup, Set<String> topics) {
    throw new UnsupportedOperationException("this server does not report the positions of groups");
  }

  /**
   * A consumer group's offset in a queue, with the data from which its lag is computed.
   *
   * @param offset the offset of the group's next message; the first available offset if the group
   *     has committed nothing or its next message was deleted
   * @param maxOffset the offset that the next appended message will get
   * @param consumedUntilMs the store time of the last consumed message; 0 if that message was
   *     deleted or there was none
   */
  record Place(long offset, long maxOffset, long consumedUntilMs) {

    /** Returns the lag in messages. */
    public long behind() {
      return Math.max(0, maxOffset - offset);
    }
  }

  /**
   * Resets a consumer group's offsets in one write, regardless of the number of queues. POP
   * consumers lose their leases. A pull from an earlier position is redirected to the new offset.
   */
  default void move(String consumerGroup, Map<QueueId, Long> offsets) {
    throw new UnsupportedOperationException(
        "this server does not support resetting the offsets of groups");
  }

  /**
   * Returns, by group, the number of messages that were sent back and are waiting for a retry.
   * Groups without such messages are omitted.
   */
  default Map<String, Long> waitingForRetry() {
    return Map.of();
  }

  /**
   * Notifies the online members that the group's offsets were reset, so that they drop the messages
   * that they have fetched. Stores nothing.
   *
   * @param offsets the new offsets in the queues of the topic
   */
  void announce(String consumerGroup, String topic, Map<QueueId, Long> offsets);

  /** Returns a consumer group's unconsumed messages by queue, in ascending order of the queues. */
  default Map<QueueId, Backlog> backlogOf(String consumerGroup) {
    throw new UnsupportedOperationException("this server does not report the backlog of groups");
  }

  /** Like {@link #backlogOf} for all groups, from one scan of the store. */
  default Map<String, Map<QueueId, Backlog>> backlogs() {
    Map<String, Map<QueueId, Backlog>> found = new TreeMap<>();
    all().keySet().forEach(group -> found.put(group, backlogOf(group)));
    return found;
  }

  /**
   * The messages of one queue that a group has not consumed.
   *
   * @param inFlight the part of the lag that consumers have received and are working on
   */
  record Backlog(long lag, long inFlight) {}
}
