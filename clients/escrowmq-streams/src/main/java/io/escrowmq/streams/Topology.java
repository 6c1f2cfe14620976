package io.escrowmq.streams;

import java.util.function.Function;

/**
 * Defines how a stream application processes messages. A topology is built by one thread and cannot
 * be changed once it has been started. The methods of a topology and its steps throw {@link
 * IllegalArgumentException} for invalid definitions.
 *
 * <p>The topology's functions may be called more than once for an event, and by several threads.
 * Only their return values take effect, and those take effect exactly once. Functions must not
 * modify their arguments.
 */
public sealed interface Topology permits TopologyGraph {
  /**
   * Creates an empty topology.
   *
   * @param application 1 to 48 letters, digits, {@code -} and {@code _}; also the name of the
   *     application's consumer group. Instances with the same name share the work
   */
  static Topology of(String application) {
    return new TopologyGraph(application);
  }

  String application();

  /**
   * Returns a stream of a topic's messages, starting at the oldest retained message. A topology can
   * read each topic only once, as a stream or as a table.
   */
  <V> Stream<V> stream(String topic, Format<V> values);

  /**
   * Returns a table of the newest message for each key of a topic, which may be compacted. The key
   * is the ordering key, or the property {@code KEYS} if there is none. A message that is empty or
   * has the property {@code TOMBSTONE=true} deletes its key.
   *
   * @param keys decodes the key from its UTF-8 bytes
   */
  <K, V> Table<K, V> table(String topic, Format<K> keys, Format<V> values);

  /**
   * Returns a table of the newest message for each key, where the key is part of the value. Use
   * this method for producers that set no ordering key. If they also cannot send an empty message,
   * let them mark a deletion in the value, and test for that mark with {@link Table#deleteWhen}. An
   * empty message still deletes the row of its ordering key.
   */
  <K, V> Table<K, V> table(String topic, Function<V, K> key, Format<K> keys, Format<V> values);

  /**
   * Returns the state of a {@linkplain Keyed#process processor} as a table that can only be
   * queried. May also be called after the topology has been started.
   *
   * @param keys the format of the processor's keys
   * @param states the format of the processor's state
   */
  <K, S> Table<K, S> processorState(String store, Format<K> keys, Format<S> states);

  /**
   * Describes how the application's functions interpret the state of a store, for example its key
   * and the unit of its values. Brokers reject a later version in which the store has another
   * signature or none.
   *
   * @param store the name of a store, which may be defined later; each store has at most one
   *     signature
   */
  void stateSignature(String store, String signature);

  /**
   * Sets the version of the topology's functions. Instances share tasks only if their steps and
   * their versions are equal. A new version keeps the state.
   */
  void version(String version);

  /**
   * Makes a topic's stream start at the oldest message, as a table does, even if {@link
   * Streams.Builder#startFrom} is set.
   */
  void readFromOldest(String topic);

  /** Describes the steps as text and as a Mermaid diagram. */
  String describe();
}
