package io.escrowmq.device.topics.clients;

import io.escrowmq.device.topics.messages.DeviceMessage;
import java.util.Optional;

/**
 * The parameters with which a client connects.
 *
 * @param cleanStart whether to discard the client's existing session
 * @param expirySeconds how long the session outlives the connection
 * @param receiveMaximum the maximum number of unacknowledged messages in flight to the client
 */
public record ConnectRequest(
    ClientIdentity clientIdentity,
    boolean cleanStart,
    long expirySeconds,
    int receiveMaximum,
    Optional<Will> will) {

  /**
   * The message that is published if the client disconnects unexpectedly.
   *
   * @param delaySeconds the delay after the disconnect. If the client resumes its session within
   *     the delay, the will is cancelled; if the session ends within the delay, the will is
   *     published at that time
   */
  public record Will(DeviceMessage message, long delaySeconds) {}
}
