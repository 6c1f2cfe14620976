package io.escrowmq.streams;

import java.time.Duration;
import java.util.Comparator;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Events grouped by key. Both sides of a join must use the same {@link Format} for their keys. */
public sealed interface Keyed<K, V> extends Aggregates<K, V> permits KeyedNode {
  Windowed<K, V> window(Windows windows);

  /** Returns a table with the last event of each key. */
  Table<K, V> latest(String store);

  /**
   * Selects deletion events for the aggregate that follows, which must have no windows. An event
   * that passes the test deletes its key's value, and the key's next event starts a new value.
   */
  Keyed<K, V> deleteOn(Predicate<V> test);

  /**
   * Joins each event with the table's current row for its key, and drops the event if there is no
   * row. Messages of the table's topic that arrived before the event are applied first, so events
   * wait while that topic does not exist.
   */
  <T, R> Stream<R> join(Table<K, T> table, BiFunction<V, T, R> joiner, Format<R> values);

  /** Joins each event with the table's current row for its key, or with null if there is no row. */
  <T, R> Stream<R> leftJoin(
      Table<K, T> table, BiFunction<V, @Nullable T, R> joiner, Format<R> values);

  /**
   * Joins each pair of events that have the same key and whose times are at most {@code within}
   * apart. The join's store is named after the two {@code keyBy} steps.
   */
  <T, R> Stream<R> join(
      Keyed<K, T> other, Duration within, BiFunction<V, T, R> joiner, Format<R> values);

  /**
   * Joins pairs of events like the inner join. In addition, an event of this stream without a match
   * is joined with null once no match can arrive any more.
   */
  <T, R> Stream<R> leftJoin(
      Keyed<K, T> other, Duration within, BiFunction<V, @Nullable T, R> joiner, Format<R> values);

  /** Joins like the left join, but also joins an unmatched event of the other stream with null. */
  <T, R> Stream<R> outerJoin(
      Keyed<K, T> other,
      Duration within,
      BiFunction<@Nullable V, @Nullable T, R> joiner,
      Format<R> values);

  /**
   * Joins each pair of events that have the same key and whose times fit the window.
   *
   * @param store the name of the join's store; see {@link Aggregates}
   */
  <T, R> Stream<R> join(
      String store,
      Keyed<K, T> other,
      JoinWindow window,
      BiFunction<V, T, R> joiner,
      Format<R> values);

  /** Joins each pair of events that have the same key, fit the window and meet the condition. */
  <T, R> Stream<R> join(
      String store,
      Keyed<K, T> other,
      JoinWindow window,
      BiPredicate<V, T> condition,
      BiFunction<V, T, R> joiner,
      Format<R> values);

  /** Joins pairs of events, and joins an unmatched event of this stream with null. */
  <T, R> Stream<R> leftJoin(
      String store,
      Keyed<K, T> other,
      JoinWindow window,
      BiFunction<V, @Nullable T, R> joiner,
      Format<R> values);

  /**
   * Like the left join without a condition, but only a pair that meets the condition is a match.
   */
  <T, R> Stream<R> leftJoin(
      String store,
      Keyed<K, T> other,
      JoinWindow window,
      BiPredicate<V, T> condition,
      BiFunction<V, @Nullable T, R> joiner,
      Format<R> values);

  /** Joins pairs of events, and joins an unmatched event of either stream with null. */
  <T, R> Stream<R> outerJoin(
      String store,
      Keyed<K, T> other,
      JoinWindow window,
      BiFunction<@Nullable V, @Nullable T, R> joiner,
      Format<R> values);

  /**
   * Like the outer join without a condition, but only a pair that meets the condition is a match.
   */
  <T, R> Stream<R> outerJoin(
      String store,
      Keyed<K, T> other,
      JoinWindow window,
      BiPredicate<V, T> condition,
      BiFunction<@Nullable V, @Nullable T, R> joiner,
      Format<R> values);

  /**
   * Sets the grace period for a stream-stream join: the join accepts an event of this stream until
   * the watermark has passed the event's time by more than this period. The default is 10 s. Unlike
   * in Kafka Streams, the period counts from the event, not from the end of its join window.
   */
  Keyed<K, V> grace(Duration lateness);

  /**
   * Sets the topic to which a stream-stream join or {@link #inOrder} sends the late events of this
   * stream. The default is {@code APPLICATION-late}.
   */
  Keyed<K, V> late(String topic);

  /** Like {@link #late(String)}, with another format than that of the stream. */
  Keyed<K, V> late(String topic, Format<V> format);

  /**
   * Makes the following {@linkplain #process processor} receive each key's events in event-time
   * order, and events of the same time in arrival order. An event waits in the processor's store
   * until the watermark has passed the event's time by more than the grace period; an event that
   * arrives after that is late. A timer fires after the events up to its time, and before all later
   * events.
   */
  Keyed<K, V> inOrder(Duration grace);

  /**
   * Like {@link #inOrder(Duration)}, with an order for events of the same time. The cost of an
   * event is proportional to the number of its key's events with that time.
   */
  Keyed<K, V> inOrder(Duration grace, Comparator<V> ties);

  /** Runs custom logic with per-key state and timers. */
  <S, R> Stream<R> process(
      String store, Format<S> states, Processor<K, V, S, R> processor, Format<R> values);
}
