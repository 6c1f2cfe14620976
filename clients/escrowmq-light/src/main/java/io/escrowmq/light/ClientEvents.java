package io.escrowmq.light;

/**
 * Receives client events for metrics. Methods are called concurrently on the client's own threads
 * and must not block. All methods do nothing by default.
 */
public interface ClientEvents {

  /**
   * Called when a broker has acknowledged a message. {@code nanos} is the time since the message
   * was passed to the client.
   */
  default void sent(String topic, long nanos) {}

  /**
   * Called when a send fails, which means that the message is not known to be stored. The sender
   * receives the failure too.
   */
  default void sendFailed(String topic, ClientException.Kind kind) {}

  /**
   * Called when a message is resent because the outcome of an earlier attempt is unknown. The
   * broker stores the message only once.
   */
  default void repeated(String topic) {}

  /**
   * Called after a listener call, with the number of messages and the duration. {@code failed} is
   * true if the listener threw.
   */
  default void handled(String topic, String group, int messages, long nanos, boolean failed) {}

  /**
   * Called when a broker or name server first responds on a new connection. {@code server} is the
   * broker's name or "name server".
   */
  default void connected(String server) {}

  /** Called when the connection to a broker or name server has closed. */
  default void disconnected(String server) {}
}
