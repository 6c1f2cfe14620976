package io.escrowmq.streams;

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
   * Returns a stream of a topic's messages, starting at the oldest retained message. Each topic can
   * be named only once.
   */
  <V> Stream<V> stream(String topic, Format<V> values);

  /**
   * Returns a table of the newest message for each ordering key of a topic. An empty message
   * deletes its key.
   *
   * @param keys decodes the ordering key from its UTF-8 bytes
   */
  <K, V> Table<K, V> table(String topic, Format<K> keys, Format<V> values);

  /** Describes the steps as text and as a Mermaid diagram. */
  String describe();
}
