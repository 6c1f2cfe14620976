package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;

/**
 * The place of an event in the arrival order.
 *
 * @param stamp the store time of the message that caused the event, in units of 2^-18 ms
 * @param sender orders events with equal stamps: input queues first, then steps, then timers
 */
record ArrivalPosition(long stamp, long sender) {
  /** Lower than every stamp. As a frontier, it means that nothing is known. */
  static final long NONE = Long.MIN_VALUE;

  /** The frontier when no further event can arrive. */
  static final long UNLIMITED = Long.MAX_VALUE;

  private static final int SEQUENCE_BITS = 18;
  private static final long MAX_MS = (Long.MAX_VALUE >> SEQUENCE_BITS) - 1;

  static long stampOf(ReadEvents.Event event) {
    return stampOf(event.storedMs()) + Math.min(event.sequence(), (1 << SEQUENCE_BITS) - 1);
  }

  /** Returns the first stamp of a millisecond. */
  static long stampOf(long timeMs) {
    return Math.max(-MAX_MS, Math.min(MAX_MS, timeMs)) << SEQUENCE_BITS;
  }

  /**
   * Maps the stamp of a preloaded table's message into the first day of 1970, so that the message
   * precedes all events. The mapping preserves the order of stamps.
   */
  static long preloaded(long stamp) {
    return stamp == NONE ? NONE : stamp >> SEQUENCE_BITS;
  }

  static long frontierOf(ReadEvents.Answer answer) {
    return stampOf(answer.frontierMs()) + Math.min(answer.frontierSequence(), 1 << SEQUENCE_BITS);
  }

  static long toMs(long stamp) {
    return stamp == NONE ? ActiveTask.NO_TIME : stamp >> SEQUENCE_BITS;
  }

  /**
   * Returns the sender number of an input queue. {@code input} is the topic's index in the plan.
   */
  static long ofQueue(int input, String broker, int queue) {
    return ((long) input << 43) | (Integer.toUnsignedLong(broker.hashCode()) << 11) | queue;
  }

  /** Returns the sender number of a step in a partition. */
  static long ofStep(int step, int partition) {
    return (1L << 51) | ((long) step << 8) | partition;
  }

  /**
   * Returns the sender number of a key's timers in a store. The number includes the key, because
   * the order in which the timers of different keys fire depends on the size of batches.
   */
  static long ofTimers(int timers, StateKey key) {
    return (1L << 52) | ((long) timers << 32) | Integer.toUnsignedLong(key.hashCode());
  }

  /**
   * Returns the name under which a task reports its frontier for a step, or for {@link
   * TaskRow#SOURCE}.
   */
  static String frontierName(String step) {
    return "(frontier)" + step;
  }
}
