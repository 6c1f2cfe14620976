package io.escrowmq.streams;

import java.util.function.BiFunction;

/** A value for each key, which can be read with {@link Streams#get}. */
public sealed interface Table<K, V> permits TableNode {
  /**
   * Returns a stream of every new value, even if a key changes several times within one commit. A
   * deletion produces no event.
   */
  Stream<V> changes();

  /** Returns a stream with one event for every new value, computed from the key and the value. */
  <R> Stream<R> changes(BiFunction<K, V, R> change, Format<R> values);

  /**
   * Sends the last value of each changed key in each commit, with the key as the ordering key. A
   * deleted key is sent as an empty message. A window appends {@code /start/end} to its key.
   */
  void to(String topic);
}
