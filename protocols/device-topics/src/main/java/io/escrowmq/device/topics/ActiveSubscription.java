package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.storage.QueueId;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A subscription of a connected session: one topic filter and its delivery state. */
final class ActiveSubscription {

  final ConnectedSession session;
  TopicFilter filter;

  /** The start offsets, as in {@link SessionRow.StoredSubscription}. */
  Map<QueueId, Long> from;

  @Nullable String retainedAfter;
  long sinceMs;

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
  }

  /** Returns false for a message that is older than the subscription. */
  boolean hasBegun(QueueId queue, long offset) {
    return from.isEmpty() || offset >= from.getOrDefault(queue, 0L);
  }
}
