package io.escrowmq.streams;

import java.time.Instant;

/** What is done with the events and timers of one key at a time. */
@FunctionalInterface
public interface Processor<K, V, S, R> {
  void event(K key, V value, Context<S, R> context);

  /** The watermark has reached a time for which {@link Context#wake} was called. */
  default void timer(K key, Instant due, Context<S, R> context) {}
}
