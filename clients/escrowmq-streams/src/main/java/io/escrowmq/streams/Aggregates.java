package io.escrowmq.streams;

import java.util.Comparator;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Makes one value of all events of a key, or of a window. Each takes the name of a store, which is
 * like that of an application, unique in the topology, and the same in later versions.
 */
public sealed interface Aggregates<K, V> permits Keyed, Windowed, Aggregating {
  Table<K, Long> count(String store);

  /** A sum beyond 64 bits fails the event. */
  Table<K, Long> sum(String store, ToLongFunction<V> number);

  /** In floating point: not for money. */
  Table<K, Double> average(String store, ToDoubleFunction<V> number);

  Table<K, V> min(String store, Comparator<V> order);

  Table<K, V> max(String store, Comparator<V> order);

  /** In trailing and session windows it also gets its own results, so it has to be associative. */
  Table<K, V> reduce(String store, BinaryOperator<V> combine);

  /**
   * Trailing and session windows keep their events for it, and add them in the order of their
   * times.
   */
  <A> Table<K, A> aggregate(String store, A first, BiFunction<A, V, A> add, Format<A> values);
}
