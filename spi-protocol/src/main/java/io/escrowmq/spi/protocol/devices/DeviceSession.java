package io.escrowmq.spi.protocol.devices;

import java.util.List;

/**
 * The state that the server keeps for one client.
 *
 * @param user empty if authentication is disabled
 * @param address the address of the last connection
 * @param sinceMs when the client connected or disconnected, in milliseconds since the epoch
 * @param expirySeconds how long the session outlives its connection
 * @param unacknowledged the number of messages sent to the client and not yet acknowledged
 * @param behind the number of messages in the session's topics that have not been matched against
 *     its filters; an upper bound for the pending messages
 */
public record DeviceSession(
    String user,
    String clientId,
    boolean connected,
    String address,
    long sinceMs,
    long expirySeconds,
    List<Filter> filters,
    int unacknowledged,
    long behind) {

  public DeviceSession {
    filters = List.copyOf(filters);
  }

  /**
   * A subscription.
   *
   * @param qos the maximum QoS of its deliveries
   */
  public record Filter(String filter, int qos) {}
}
