package io.escrowmq.streams;

import java.time.Duration;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Events by their keys. Whatever is joined must have the same {@link Format} for its keys. */
public sealed interface Keyed<K, V> extends Aggregates<K, V> permits KeyedNode {
  Windowed<K, V> window(Windows windows);

  /**
   * Each event with the row that its key has now; nothing without a row. Messages of the table's
   * topic that arrived before the event go first, so events wait while that topic does not exist.
   */
  <T, R> Stream<R> join(Table<K, T> table, BiFunction<V, T, R> joiner, Format<R> values);

  /** The same, with null where there is no row. */
  <T, R> Stream<R> leftJoin(
      Table<K, T> table, BiFunction<V, @Nullable T, R> joiner, Format<R> values);

  /** Each pair of events with the same key whose times are at most so far apart. */
  <T, R> Stream<R> join(
      Keyed<K, T> other, Duration within, BiFunction<V, T, R> joiner, Format<R> values);

  /**
   * The same; an event of this stream that has no partner gets null once none can come any more.
   */
  <T, R> Stream<R> leftJoin(
      Keyed<K, T> other, Duration within, BiFunction<V, @Nullable T, R> joiner, Format<R> values);

  /**
   * The same events; a join of streams takes them until the watermark is so far past them (10 s).
   */
  Keyed<K, V> grace(Duration lateness);

  /** The same events; a join of streams sends those that are late to this topic. */
  Keyed<K, V> late(String topic);

  /** Anything else: a state for each key, and timers. */
  <S, R> Stream<R> process(
      String store, Format<S> states, Processor<K, V, S, R> processor, Format<R> values);
}
