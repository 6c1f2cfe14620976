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
}
