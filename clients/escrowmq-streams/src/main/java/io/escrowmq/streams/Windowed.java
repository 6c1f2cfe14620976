package io.escrowmq.streams;

import java.time.Duration;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;

/**
 * Events grouped by key and window. By default, a window's state is deleted when the window closes.
 */
public sealed interface Windowed<K, V> extends Aggregates<Window<K>, V> permits WindowedNode {
  /**
   * Emits one result per window, when the window closes. By default, a result is emitted on every
   * change.
   */
  Windowed<K, V> whenClosed();

  /**
   * Sends events that belong to no open window to this topic instead of {@code APPLICATION-late}.
   */
  Windowed<K, V> late(String topic);

  /** Sends late events to this topic in another format than that of the stream. */
  Windowed<K, V> late(String topic, Format<V> format);

  /**
   * Adds each event to an accumulator. Trailing and session windows merge partial accumulators
   * instead of storing their events, so events are not necessarily added in event-time order.
   *
   * @param first the initial accumulator; merging it with another accumulator must not change that
   *     accumulator
   * @param merge combines an earlier and a later accumulator; must be associative
   */
  <A> Table<Window<K>, A> aggregate(
      String store, A first, BiFunction<A, V, A> add, BinaryOperator<A> merge, Format<A> values);

  /**
   * Keeps each window for queries after it has closed, until the watermark has passed the window's
   * end by the grace period plus {@code retention}. A closed window accepts no events.
   */
  Windowed<K, V> keepClosed(Duration retention);
}
