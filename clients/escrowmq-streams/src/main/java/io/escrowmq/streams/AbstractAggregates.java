package io.escrowmq.streams;

import java.util.Comparator;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/** Implements the aggregates for any node that can maintain an {@link Aggregator} in a store. */
abstract sealed class AbstractAggregates<K, V> implements Aggregates<K, V>
    permits KeyedNode, WindowedNode {

  abstract Format<V> values();

  abstract <R> Table<K, R> fold(String store, Aggregator<V, R> aggregator);

  @Override
  public Table<K, Long> count(String store) {
    return fold(store, Aggregator.sum("count", value -> 1));
  }

  @Override
  public Table<K, Long> sum(String store, ToLongFunction<V> number) {
    return fold(store, Aggregator.sum("sum", number));
  }

  @Override
  public Table<K, Double> average(String store, ToDoubleFunction<V> number) {
    return fold(store, Aggregator.average(number));
  }

  @Override
  public Table<K, V> min(String store, Comparator<V> order) {
    return fold(store, Aggregator.reduce("min", BinaryOperator.minBy(order), values()));
  }

  @Override
  public Table<K, V> max(String store, Comparator<V> order) {
    return fold(store, Aggregator.reduce("max", BinaryOperator.maxBy(order), values()));
  }

  @Override
  public Table<K, V> reduce(String store, BinaryOperator<V> combine) {
    return fold(store, Aggregator.reduce("reduce", combine, values()));
  }

  @Override
  public <A> Table<K, A> aggregate(
      String store, A first, BiFunction<A, V, A> add, Format<A> values) {
    return fold(store, Aggregator.aggregate(first, add, values));
  }
}
