package io.escrowmq.spi.protocol;

import java.util.Map;

/**
 * The configuration of a topic.
 *
 * @param permission bits: 1 inherit, 2 write, 4 read (RocketMQ's values)
 * @param systemFlag opaque to the broker
 * @param ordered true if producers may rely on a fixed list of queues
 * @param attributes the attributes by name, such as {@code message.type}, without the {@code +} or
 *     {@code -} that RocketMQ's tools prepend to add or delete one
 */
public record TopicConfig(
    String name,
    int readQueues,
    int writeQueues,
    int permission,
    int systemFlag,
    boolean ordered,
    Map<String, String> attributes) {

  /** Permission bit: the topic may serve as the template for auto-created topics. */
  public static final int INHERIT = 1;

  /** Permission bit: sends are accepted. */
  public static final int WRITE = 2;

  /** Permission bit: pulls are accepted. */
  public static final int READ = 4;

  public TopicConfig {
    attributes = Map.copyOf(attributes);
  }

  /** A readable and writable topic with this many queues. */
  public static TopicConfig of(String name, int queues) {
    return new TopicConfig(name, queues, queues, READ | WRITE, 0, false, Map.of());
  }

  /** Returns a copy without the write permission. */
  public TopicConfig closedToSenders() {
    return new TopicConfig(
        name, readQueues, writeQueues, permission & ~WRITE, systemFlag, ordered, attributes);
  }

  /** True if sends are accepted. */
  public boolean writable() {
    return (permission & WRITE) != 0;
  }

  /** True if pulls are accepted. */
  public boolean readable() {
    return (permission & READ) != 0;
  }
}
