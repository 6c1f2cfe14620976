package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Publication;
import java.util.Optional;

/**
 * How a client begins.
 *
 * @param cleanStart whether a session that it has ends now
 * @param expirySeconds for how long its session outlives the connection
 * @param window most messages that it is sent and has not acknowledged
 */
public record Hello(
    Peer peer, boolean cleanStart, long expirySeconds, int window, Optional<Will> will) {

  /**
   * What is sent if the client vanishes.
   *
   * @param delaySeconds how long after that, unless it is back or its session ends before
   */
  public record Will(Publication message, long delaySeconds) {}
}
