package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;

/**
 * The sort key that defines the order in which events are processed. The key is derived from store
 * times, so the order is the same in every replay.
 *
 * @param stamp the store time of the message that caused the event, in units of 2^-18 ms
 * @param sender orders events with equal stamps: input queues first, then steps, then timers
 */
record ArrivalPosition(long stamp, long sender) {
  /**
   * A value that is lower than every real stamp. As a frontier (the stamp before which a sender has
   * sent all its events), it means that the sender's progress is unknown.
   */
  static final long NONE = Long.MIN_VALUE;

  /**
   * A value that is higher than every real stamp. As a frontier, it means that the sender has no
   * further events.
   */
  static final long UNLIMITED = Long.MAX_VALUE;

  private static final int SEQUENCE_BITS = 18;
  private static final long MAX_MS = (Long.MAX_VALUE >> SEQUENCE_BITS) - 1;

  static long stampOf(ReadEvents.Event event) {
    return stampOf(event.storedMs()) + Math.min(event.sequence(), (1 << SEQUENCE_BITS) - 1);
  }

  /** Returns the lowest stamp that a message stored in the given millisecond can have. */
  static long stampOf(long timeMs) {
    return Math.max(-MAX_MS, Math.min(MAX_MS, timeMs)) << SEQUENCE_BITS;
  }

  /**
   * Maps the stamp of a preloaded table's message into the first day of 1970, so that the message
   * precedes all stream events. The mapping preserves the order of stamps.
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
   * Returns the {@link #sender} tie-breaker for the events that are read from an input queue.
   * {@code input} is the topic's index in the plan.
   */
  static long ofQueue(int input, String broker, int queue) {
    return ((long) input << 43) | (Integer.toUnsignedLong(broker.hashCode()) << 11) | queue;
  }

  /** Returns the {@link #sender} tie-breaker for the events that a step emits in one partition. */
  static long ofStep(int step, int partition) {
    return (1L << 51) | ((long) step << 8) | partition;
  }

  /**
   * Returns the {@link #sender} tie-breaker for the results of one key's timers in a store. The
   * key's hash is part of the number, so that results are sorted by key. Their firing order cannot
   * be used, because it depends on the size of batches.
   */
  static long ofTimers(int timers, StateKey key) {
    return (1L << 52) | ((long) timers << 32) | Integer.toUnsignedLong(key.hashCode());
  }

  /**
   * Returns the map key under which a task reports its frontier to the broker: the stamp before
   * which the task has processed all events of a step, or of its input if the step is {@link
   * TaskRow#SOURCE}.
   */
  static String frontierName(String step) {
    return "(frontier)" + step;
  }
}
