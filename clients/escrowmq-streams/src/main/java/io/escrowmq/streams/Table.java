package io.escrowmq.streams;

import java.util.function.BiFunction;

/** A value for each key. {@link Streams#get} reads it. */
public sealed interface Table<K, V> permits TableNode {
  /** Each new value, however many one key has in a cycle. A deletion is no event. */
  Stream<V> changes();

  /** The same, made of key and value. */
  <R> Stream<R> changes(BiFunction<K, V, R> change, Format<R> values);

  /**
   * Sends the last value that a key has in each cycle, with the key as its ordering key; an empty
   * message if the key is deleted. A window adds {@code /start/end} to its key.
   */
  void to(String topic);
}
