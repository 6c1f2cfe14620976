package io.escrowmq.streams;

import java.time.Duration;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Events grouped by key. Both sides of a join must use the same {@link Format} for their keys. */
public sealed interface Keyed<K, V> extends Aggregates<K, V> permits KeyedNode {
  Windowed<K, V> window(Windows windows);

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
   * apart.
   */
  <T, R> Stream<R> join(
      Keyed<K, T> other, Duration within, BiFunction<V, T, R> joiner, Format<R> values);

  /**
   * Joins pairs of events like the inner join. In addition, an event of this stream without a match
   * is joined with null once no match can arrive any more.
   */
  <T, R> Stream<R> leftJoin(
      Keyed<K, T> other, Duration within, BiFunction<V, @Nullable T, R> joiner, Format<R> values);

  /**
   * Sets the grace period for a stream-stream join: the join accepts an event of this stream until
   * the watermark has passed the event's time by more than this period. The default is 10 s.
   */
  Keyed<K, V> grace(Duration lateness);

  /** Sets the topic to which a stream-stream join sends the late events of this stream. */
  Keyed<K, V> late(String topic);

  /** Runs custom logic with per-key state and timers. */
  <S, R> Stream<R> process(
      String store, Format<S> states, Processor<K, V, S, R> processor, Format<R> values);
}
