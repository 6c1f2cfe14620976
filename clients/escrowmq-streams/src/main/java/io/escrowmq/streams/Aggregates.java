package io.escrowmq.streams;

import java.util.Comparator;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Aggregates all events of a key, or of a window, into one value. Each method takes a store name,
 * which follows the rules for application names, must be unique in the topology, and must stay the
 * same in later versions of the topology.
 */
public sealed interface Aggregates<K, V> permits Keyed, Windowed, AbstractAggregates {
  Table<K, Long> count(String store);

  /** Sums a number from each event. An event that makes the sum overflow 64 bits fails. */
  Table<K, Long> sum(String store, ToLongFunction<V> number);

  /** Averages a number from each event. Uses floating point, so it is not suitable for money. */
  Table<K, Double> average(String store, ToDoubleFunction<V> number);

  Table<K, V> min(String store, Comparator<V> order);

  Table<K, V> max(String store, Comparator<V> order);

  /**
   * Combines the events pairwise. In trailing and session windows the function also receives its
   * own results, so it must be associative.
   */
  Table<K, V> reduce(String store, BinaryOperator<V> combine);

  /**
   * Adds each event to an accumulator. Trailing and session windows store their events for this
   * aggregate, and add them in event-time order.
   */
  <A> Table<K, A> aggregate(String store, A first, BiFunction<A, V, A> add, Format<A> values);
}
