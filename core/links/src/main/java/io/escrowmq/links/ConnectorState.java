package io.escrowmq.links;

import io.escrowmq.spi.protocol.links.LinkStatus;
import java.util.List;
import java.util.Map;

/**
 * The state of the connections that this server opens to another site. Thread-safe; only {@link
 * #awaitCopied} blocks.
 */
public interface ConnectorState {

  /** Whether all brokers of the other site are connected. */
  boolean isConnected();

  /** Returns the reason for the last failure to connect, or an empty string. */
  String error();

  /** Returns the cause and remedy for each topic or direction that is not being copied. */
  List<String> obstacles();

  /** Returns the time of the last response from a source that sends no reports; otherwise 0. */
  default long lastContactMs() {
    return 0;
  }

  /**
   * Returns the status of the source queues if the source is a RocketMQ cluster; otherwise empty.
   * For such a source, the connector tracks the positions.
   */
  default List<LinkStatus.QueueStatus> queues() {
    return List.of();
  }

  /** Returns for each topic of a RocketMQ cluster the time before which all messages are copied. */
  default Map<String, Long> copiedUntilMs() {
    return Map.of();
  }

  /**
   * Waits until all messages that a RocketMQ topic has at the time of the call are copied.
   *
   * @return false if the connector does not copy this topic from RocketMQ
   */
  default boolean awaitCopied(String topic) {
    return false;
  }
}
