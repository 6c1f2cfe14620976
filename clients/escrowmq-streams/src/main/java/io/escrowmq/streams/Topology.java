package io.escrowmq.streams;

/**
 * What an application does with messages. It is built by one thread, and cannot be changed once it
 * has been started. Methods of it and of its steps throw {@link IllegalArgumentException} for what
 * cannot work.
 *
 * <p>Its functions may be called more than once for one event, and by several threads; only what
 * they return counts, and that exactly once. They must not change the values that they get.
 */
public sealed interface Topology permits Graph {
  /**
   * An empty one.
   *
   * @param application 1 to 48 letters, digits, {@code -} and {@code _}; also the name of its
   *     consumer group. Instances with the same name share the work
   */
  static Topology of(String application) {
    return new Graph(application);
  }

  String application();

  /** The messages of a topic, from the oldest that it still has. Each topic can be named once. */
  <V> Stream<V> stream(String topic, Format<V> values);

  /**
   * The newest message of each ordering key of a topic; an empty message deletes its key.
   *
   * @param keys reads the ordering key, as UTF-8
   */
  <K, V> Table<K, V> table(String topic, Format<K> keys, Format<V> values);

  /** Its steps as text, and as a drawing in Mermaid's language. */
  String describe();
}
