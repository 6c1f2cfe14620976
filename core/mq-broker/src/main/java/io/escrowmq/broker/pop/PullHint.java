package io.escrowmq.broker.pop;

import io.escrowmq.broker.offsets.PopQueueState;
import org.jspecify.annotations.Nullable;

/**
 * The facts of a queue's last round that let a reader's pull avoid a round of its own.
 *
 * @param dueAtMs the time from which a recorded message may be due, on the monotonic clock
 * @param full whether the queue can record no further message
 * @param wakeUps counts the rounds that may have made a message available
 */
public record PullHint(boolean hasRecords, long dueAtMs, boolean full, long wakeUps) {

  static final PullHint EMPTY = new PullHint(false, Long.MAX_VALUE, false, 0);

  PullHint next(@Nullable PopQueueState state, DrainedHint drained, boolean woke) {
    if (state == null) {
      return new PullHint(false, Long.MAX_VALUE, false, wakeUps);
    }
    return new PullHint(
        state.hasRecords(),
        drained.equals(DrainedHint.NOT_DRAINED) ? Long.MIN_VALUE : drained.untilMs(),
        state.isFull(),
        wakeUps + (woke ? 1 : 0));
  }

  /** Returns the hint after a failed write, which makes the next pull load the state. */
  PullHint unknown() {
    return new PullHint(true, Long.MIN_VALUE, false, wakeUps);
  }
}
