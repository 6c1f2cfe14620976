package io.escrowmq.broker.pop;

import org.jspecify.annotations.Nullable;

/**
 * That a queue had nothing more for a group, so that others need not ask it: a request looks at all
 * queues of its topic, and most of them are empty when it comes.
 *
 * @param cursor first offset that the group has not seen, -1 if there may be something
 * @param untilMs when the first message comes back that is out, on the monotonic clock
 */
record Drained(long cursor, long untilMs) {

  /** There may be something. */
  static final Drained NOT = new Drained(-1, 0);

  static Drained of(@Nullable InFlight flight, long nowMs) {
    return flight == null || flight.dueCount(nowMs) > 0
        ? NOT
        : new Drained(flight.cursor(), flight.nextEnd().orElse(Long.MAX_VALUE));
  }

  /** Whether it still is so, with the next offset that the queue will give. */
  boolean holds(long nextOffset, long nowMs) {
    return cursor == nextOffset && nowMs < untilMs;
  }
}
