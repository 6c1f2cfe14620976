package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Publication;
import java.util.Optional;

/**
 * The parameters with which a client connects.
 * @param cleanStart whether to discard the client's existing session
 * @param expirySeconds how long the session outlives the connection
 * @param window the maximum number of unacknowledged messages in flight to the client
 */
public record Hello(
    Peer peer, boolean cleanStart, long expirySeconds, int window, Optional<Will> will) {

  /**
   * The message that is published if the client disconnects unexpectedly.
   * @param delaySeconds the delay after the disconnect. The will is cancelled if the client resumes its session earlier, and published earlier if the session ends
   */
  public record Will(Publication message, long delaySeconds) {}
}
