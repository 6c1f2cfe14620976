package io.escrowmq.broker.pop;

import java.util.Comparator;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Messages of one queue that were handed out together and are not acknowledged yet. Not
 * thread-safe.
 *
 * @param visibleAtMs when the messages may be handed out again, milliseconds since the epoch: what
 *     a restart goes by
 * @param endsAtMs the same on the monotonic clock, which nobody puts back
 * @param attemptId what the consumer calls the request, empty for nothing
 * @param attempts by offset, how often the message was handed out before; changed by its owner only
 */
record Lease(
    LeaseId id,
    long visibleAtMs,
    long endsAtMs,
    String attemptId,
    NavigableMap<Long, Integer> attempts) {

  static final Comparator<Lease> BY_END =
      Comparator.comparingLong(Lease::endsAtMs).thenComparing(Lease::id);

  Lease {
    attempts = new TreeMap<>(attempts);
  }

  /** Whether it has ended by a time of the monotonic clock. */
  boolean isOver(long steadyMs) {
    return endsAtMs <= steadyMs;
  }
}
