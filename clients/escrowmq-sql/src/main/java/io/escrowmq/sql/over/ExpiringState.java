package io.escrowmq.sql.over;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SortedRows;
import io.escrowmq.streams.Context;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Accesses a processor's state together with the timer that implements 'forget-after'.
 *
 * @param lifetime how long after the event time of its last row a key expires, or null if keys are
 *     kept
 */
public record ExpiringState(@Nullable Duration lifetime) {

  Row get(Context<Row, Row> context, Row initial) {
    Row stored = context.state();
    return stored == null ? initial : stored.getRow(0);
  }

  /** Stores the state and postpones its expiry. */
  void set(Context<Row, Row> context, Row state) {
    Long dueMs = null;
    if (lifetime != null) {
      dueMs = context.time().plus(lifetime).toEpochMilli();
      Row stored = context.state();
      if (stored != null && stored.get(1) instanceof Long earlierMs) {
        context.cancelTimer(Instant.ofEpochMilli(earlierMs));
        dueMs = Math.max(dueMs, earlierMs);
      }
      context.scheduleTimer(Instant.ofEpochMilli(dueMs));
    }
    context.state(Row.of(state, dueMs));
  }

  /**
   * Handles the expiry timer: deletes the key's state, and its sorted state up to {@code
   * lastPosition}. Does nothing if the timer is stale, which means that its time is not the stored
   * expiry time.
   */
  void expire(Context<Row, Row> context, long lastPosition) {
    Row stored = context.state();
    if (lifetime != null
        && stored != null
        && Objects.equals(stored.get(1), context.time().toEpochMilli())) {
      context.state(null);
      SortedRows.deleteUpTo(SortedRows.of(context), lastPosition);
    }
  }
}
