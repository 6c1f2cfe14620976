package io.escrowmq.device.topics.messages;

import java.util.List;

/**
 * A message on its way to one client.
 *
 * @param qos of this delivery
 * @param retain whether the client is told that it was retained
 * @param filterIds of the subscriptions that want it
 * @param expirySeconds what is left of its expiry, or {@link Extras#FOR_EVER}
 * @param packetId by which the client acknowledges it; 0 with QoS 0
 * @param again whether the client may have had it
 */
public record Outgoing(
    Publication publication,
    int qos,
    boolean retain,
    List<Integer> filterIds,
    long expirySeconds,
    int packetId,
    boolean again) {

  public Outgoing {
    filterIds = List.copyOf(filterIds);
  }
}
