package io.escrowmq.light;

/**
 * What a client does, for metrics. Called on the client's own threads, several at once: a method
 * must not block. Every method does nothing unless it is overridden.
 */
public interface ClientEvents {

  /** A broker has acknowledged a message, so many nanoseconds after it was handed to the client. */
  default void sent(String topic, long nanos) {}

  /** A message is not known to be stored, and its sender was told. */
  default void sendFailed(String topic, ClientException.Kind kind) {}

  /** A message is sent again because an answer is missing. The broker stores it once. */
  default void repeated(String topic) {}

  /**
   * A listener has worked on so many messages for so many nanoseconds; {@code failed} if it threw.
   */
  default void handled(String topic, String group, int messages, long nanos, boolean failed) {}

  /** A broker, or a "name server", answers. */
  default void connected(String server) {}

  /** The connection to it has ended. */
  default void disconnected(String server) {}
}
