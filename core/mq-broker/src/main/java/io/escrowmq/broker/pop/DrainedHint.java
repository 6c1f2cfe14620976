package io.escrowmq.broker.pop;

import io.escrowmq.broker.offsets.PopQueueState;
import org.jspecify.annotations.Nullable;

/**
 * Records that a queue had no more messages for a group, so that later requests can skip the queue.
 * A request checks all queues of its topic, and most of them are usually empty.
 *
 * @param cursor the first offset that the group has not seen, or -1 if messages may be available
 * @param untilMs the time at which the earliest lease expires, on the monotonic clock
 */
record DrainedHint(long cursor, long untilMs) {

  /** Messages may be available. */
  static final DrainedHint NOT_DRAINED = new DrainedHint(-1, 0);

  static DrainedHint of(@Nullable PopQueueState state, long nowMs) {
    return state == null || state.dueCount(nowMs) > 0 || state.keys().waitsForResize()
        ? NOT_DRAINED
        : new DrainedHint(state.cursor(), state.nextExpiry().orElse(Long.MAX_VALUE));
  }

  /** Whether the queue is still drained, given its current end offset {@code nextOffset}. */
  boolean isValid(long nextOffset, long nowMs) {
    return cursor == nextOffset && nowMs < untilMs;
  }
}
