package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.spi.storage.QueueId;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A filter of a connected session. */
final class Subscribed {

  final Session session;
  Filter filter;

  /**
   * The start offsets, as in {@link SessionRow.Wanted}.
   */
  Map<QueueId, Long> from;

  @Nullable String retainedAfter;
  long sinceMs;

  /**
   * The group consumer of a shared subscription; null for other subscriptions, and until the subscription is added.
   */
  @Nullable SharedFeed shared;

  Subscribed(Session session, SessionRow.Wanted wanted) {
    this.session = session;
    this.filter = wanted.filter();
    this.from = Map.copyOf(wanted.from());
    this.retainedAfter = wanted.retainedAfter();
    this.sinceMs = wanted.sinceMs();
  }

  /**
   * Returns false for a message that is older than the subscription.
   */
  boolean hasBegun(QueueId queue, long offset) {
    return from.isEmpty() || offset >= from.getOrDefault(queue, 0L);
  }
}
