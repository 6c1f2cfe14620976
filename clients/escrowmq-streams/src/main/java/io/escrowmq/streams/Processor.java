package io.escrowmq.streams;

import java.time.Instant;

/** Processes the events and timers of one key at a time. */
@FunctionalInterface
public interface Processor<K, V, S, R> {
  void event(K key, V value, Context<S, R> context);

  /**
   * Called when the watermark reaches a time that was scheduled with {@link Context#scheduleTimer}.
   */
  default void timer(K key, Instant due, Context<S, R> context) {}

  /**
   * After {@link Keyed#inOrder}, called when an event arrives and begins to wait. {@link #event}
   * can thus rely on all events of its own millisecond having passed this method.
   */
  default void buffered(K key, V value, Context<S, R> context) {}

  /**
   * After {@link Keyed#inOrder}, called for a late event instead of the other methods. The event is
   * also counted as late, and sent to the topic for late events.
   */
  default void late(K key, V value, Context<S, R> context) {}
}
