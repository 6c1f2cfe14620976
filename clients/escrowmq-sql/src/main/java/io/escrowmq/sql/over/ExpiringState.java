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
 * @param byArrival whether the step takes rows in arrival order, so that no row is late. The
 *     lifetime of an old row then counts from the watermark, and the timer from the row's arrival,
 *     because the watermark may jump to the clock at any moment
 */
public record ExpiringState(@Nullable Duration lifetime, boolean byArrival) {

  Row get(Context<Row, Row> context, Row initial) {
    Row stored = context.state();
    return stored == null ? initial : stored.getRow(0);
  }

  /** Stores the state and postpones its expiry. */
  void set(Context<Row, Row> context, Row state) {
    if (lifetime == null) {
      context.state(Row.of(state, null));
      return;
    }
    long endMs = context.time().plus(lifetime).toEpochMilli();
    long dueMs = endMs;
    if (byArrival) {
      endMs = Math.max(endMs, context.watermark().plus(lifetime).toEpochMilli());
      dueMs = Math.max(endMs, context.arrivalTime().plus(lifetime).toEpochMilli());
    }
    Row stored = context.state();
    if (stored != null && stored.get(1) instanceof Long earlierMs) {
      context.cancelTimer(Instant.ofEpochMilli(earlierMs));
      dueMs = Math.max(dueMs, earlierMs);
      endMs = Math.max(endMs, stored.getLong(stored.size() - 1));
    }
    context.scheduleTimer(Instant.ofEpochMilli(dueMs));
    context.state(endMs == dueMs ? Row.of(state, dueMs) : Row.of(state, dueMs, endMs));
  }

  /** Deletes the state before a row whose event time is past the key's lifetime. */
  void expireBeforeRow(Context<Row, Row> context) {
    Row stored = lifetime != null && byArrival ? context.state() : null;
    if (stored != null
        && stored.get(stored.size() - 1) instanceof Long endMs
        && endMs <= context.time().toEpochMilli()) {
      context.cancelTimer(Instant.ofEpochMilli(stored.getLong(1)));
      context.state(null);
      SortedRows.deleteUpTo(SortedRows.of(context), Long.MAX_VALUE);
    }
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
