package io.escrowmq.streams;

import java.util.Comparator;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Implements the aggregates for any node that can maintain a {@link Fold} in a store.
 */
abstract sealed class Aggregating<K, V> implements Aggregates<K, V>
    permits KeyedNode, WindowedNode {

  abstract Format<V> values();

  abstract <R> Table<K, R> fold(String store, Fold<V, R> fold);

  @Override
  public Table<K, Long> count(String store) {
    return fold(store, Fold.sum("count", value -> 1));
  }

  @Override
  public Table<K, Long> sum(String store, ToLongFunction<V> number) {
    return fold(store, Fold.sum("sum", number));
  }

  @Override
  public Table<K, Double> average(String store, ToDoubleFunction<V> number) {
    return fold(store, Fold.average(number));
  }

  @Override
  public Table<K, V> min(String store, Comparator<V> order) {
    return fold(store, Fold.reduce("min", BinaryOperator.minBy(order), values()));
  }

  @Override
  public Table<K, V> max(String store, Comparator<V> order) {
    return fold(store, Fold.reduce("max", BinaryOperator.maxBy(order), values()));
  }

  @Override
  public Table<K, V> reduce(String store, BinaryOperator<V> combine) {
    return fold(store, Fold.reduce("reduce", combine, values()));
  }

  @Override
  public <A> Table<K, A> aggregate(
      String store, A first, BiFunction<A, V, A> add, Format<A> values) {
    return fold(store, Fold.aggregate(first, add, values));
  }
}
