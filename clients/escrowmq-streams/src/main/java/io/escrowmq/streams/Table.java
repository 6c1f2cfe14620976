package io.escrowmq.streams;

import java.time.Duration;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A value for each key, which can be read with {@link Streams#get}. A step that returns a new table
 * stores its rows under a name, which follows the rules of {@link Aggregates}. A table of windows
 * supports only {@link #to} and the methods that return a stream.
 */
public sealed interface Table<K, V> permits TableNode {
  /**
   * Returns a stream of every new value, even if a key changes several times within one commit. A
   * deletion produces no event.
   */
  Stream<V> changes();

  /** Returns a stream with one event for every new value, computed from the key and the value. */
  <R> Stream<R> changes(BiFunction<K, V, R> change, Format<R> values);

  /** Returns a stream with one event for every new value, and one with null for every deletion. */
  <R> Stream<R> changesAndDeletions(BiFunction<K, @Nullable V, R> change, Format<R> values);

  /**
   * Sends the last value of each changed key in each commit, with the key as the ordering key. A
   * deleted key is sent as an empty message. For a window, the ordering key is {@code
   * key/start/end}.
   */
  void to(String topic);

  /** Returns the rows that pass a test. A row that stops passing the test is deleted. */
  Table<K, V> filter(String store, BiPredicate<K, V> test);

  /** Transforms the value of each row. A null result fails the event. */
  <R> Table<K, R> map(String store, BiFunction<K, V, R> change, Format<R> values);

  /** Groups the rows by another key. A row whose group is null belongs to no group. */
  <G> GroupedTable<G, V> groupBy(BiFunction<K, V, @Nullable G> group, Format<G> groups);

  /**
   * Returns a row for each key that both tables have. A change of either row updates the result.
   * Both tables must use the same format for their keys.
   */
  <T, R> Table<K, R> join(
      String store, Table<K, T> other, BiFunction<V, T, R> joiner, Format<R> values);

  /**
   * Joins each row with the other table's row for a foreign key, if there is one. The result has
   * this table's keys. A change of a row of the other table updates all rows that refer to it.
   *
   * @param foreignKey returns a key of the other table, or null if the row refers to none
   */
  <F, T, R> Table<K, R> join(
      String store,
      Table<F, T> other,
      Function<V, @Nullable F> foreignKey,
      BiFunction<V, T, R> joiner,
      Format<R> values);

  /**
   * Returns a row for each key of this table, joined with null if the other table lacks the key.
   */
  <T, R> Table<K, R> leftJoin(
      String store, Table<K, T> other, BiFunction<V, @Nullable T, R> joiner, Format<R> values);

  /** Joins by a foreign key, and joins a row with null if the other table has no row for it. */
  <F, T, R> Table<K, R> leftJoin(
      String store,
      Table<F, T> other,
      Function<V, @Nullable F> foreignKey,
      BiFunction<V, @Nullable T, R> joiner,
      Format<R> values);

  /** Returns a row for each key of either table, with null for a missing side. */
  <T, R> Table<K, R> outerJoin(
      String store,
      Table<K, T> other,
      BiFunction<@Nullable V, @Nullable T, R> joiner,
      Format<R> values);

  /**
   * Makes this table delete a key whenever the key's new value passes a test. Only for the table of
   * a topic or the aggregate of a stream, and only before other steps use the table.
   *
   * @return this table
   */
  Table<K, V> deleteWhen(Predicate<V> test);

  /**
   * Makes this table delete a key when event time has passed the key's latest event by the given
   * lifetime. The conditions of {@link #deleteWhen} apply. If a later version of the topology adds
   * or changes the lifetime, a stored key gets the new lifetime with its next event.
   *
   * @return this table
   */
  Table<K, V> expireAfter(Duration lifetime);
}
