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
   * Called when an event arrives and is buffered for sorting; only if the stream uses {@link
   * Keyed#inOrder}. By the time that {@link #event} is called for an event, this method has been
   * called for all events with the same key and millisecond.
   */
  default void buffered(K key, V value, Context<S, R> context) {}

  /**
   * Called for a late event instead of the other methods; only if the stream uses {@link
   * Keyed#inOrder}. The event is also counted as late, and sent to the topic for late events.
   */
  default void late(K key, V value, Context<S, R> context) {}
}
