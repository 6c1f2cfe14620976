package io.escrowmq.spi.protocol.devices;

import java.util.List;

/**
 * What the server keeps for one client.
 *
 * @param user empty where nobody logs in
 * @param address from which it connected last
 * @param sinceMs when it connected or left, milliseconds since the epoch
 * @param expirySeconds for how long it outlives its connection
 * @param unacknowledged messages that it was sent and has not acknowledged
 * @param behind messages of its topics that were not yet compared with its filters: at most so many
 *     wait for it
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
   * @param qos the highest with which it gets messages
   */
  public record Filter(String filter, int qos) {}
}
