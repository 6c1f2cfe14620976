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

  /** As in {@link SessionRow.Wanted}. */
  Map<QueueId, Long> from;

  @Nullable String retainedAfter;
  long sinceMs;

  /** Of a shared one, once it has begun. */
  @Nullable SharedFeed shared;

  Subscribed(Session session, SessionRow.Wanted wanted) {
    this.session = session;
    this.filter = wanted.filter();
    this.from = Map.copyOf(wanted.from());
    this.retainedAfter = wanted.retainedAfter();
    this.sinceMs = wanted.sinceMs();
  }

  /** False for a message that is older than the subscription. */
  boolean hasBegun(QueueId queue, long offset) {
    return from.isEmpty() || offset >= from.getOrDefault(queue, 0L);
  }
}
