package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.storage.QueueId;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A subscription of a connected session: one topic filter and its delivery state. */
final class ActiveSubscription {

  // Estimates of the heap that a subscription takes in its session and in the filter tree: a fixed
  // part, and a part for each filter level, character and start offset.
  private static final int SUBSCRIPTION_BYTES = 450;
  private static final int LEVEL_BYTES = 160;
  private static final int CHARACTER_BYTES = 4;
  private static final int OFFSET_BYTES = 32;

  final ConnectedSession session;

  /**
   * The estimated heap of this subscription, which counts against the limits of {@link
   * FilterMemory}.
   */
  final long heapBytes;

  TopicFilter filter;

  /**
   * For each queue, the offset of the first message that this subscription receives. Empty once the
   * session has reached these offsets.
   */
  Map<QueueId, Long> from;

  @Nullable String retainedAfter;
  long sinceMs;

  /**
   * The messages that are older than this subscription and must be delivered before its retained
   * messages; null if there are none.
   */
  @Nullable SubscriptionBacklog backlog;

  /**
   * The group consumer of a shared subscription; null for other subscriptions, and until the
   * subscription is added.
   */
  @Nullable SharedSubscription shared;

  ActiveSubscription(ConnectedSession session, SessionRow.StoredSubscription storedSubscription) {
    this.session = session;
    this.filter = storedSubscription.filter();
    this.from = Map.copyOf(storedSubscription.from());
    this.retainedAfter = storedSubscription.retainedAfter();
    this.sinceMs = storedSubscription.sinceMs();
    this.heapBytes = heapBytesOf(filter) + (long) OFFSET_BYTES * from.size();
  }

  /** Returns the estimated heap of a subscription, without its start offsets. */
  static long heapBytesOf(TopicFilter filter) {
    return SUBSCRIPTION_BYTES
        + (long) LEVEL_BYTES * DevicePaths.levels(filter.text()).size()
        + (long) CHARACTER_BYTES * filter.text().length()
        + (filter.isShared() ? SharedSubscription.CONSUMER_BYTES : 0);
  }

  SessionRow.StoredSubscription stored() {
    return new SessionRow.StoredSubscription(filter, from, retainedAfter, sinceMs);
  }

  /**
   * Returns whether the message at this offset must wait until the subscription's retained messages
   * have been sent. Only messages that are older than the subscription are delivered before the
   * retained messages.
   */
  boolean sendsRetainedBefore(QueueId queue, long offset) {
    return retainedAfter != null && (backlog == null || !backlog.contains(queue, offset));
  }

  /** Returns false for a message that is older than the subscription. */
  boolean hasBegun(QueueId queue, long offset) {
    return from.isEmpty() || offset >= from.getOrDefault(queue, 0L);
  }
}
