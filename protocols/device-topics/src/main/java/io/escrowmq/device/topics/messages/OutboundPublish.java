package io.escrowmq.device.topics.messages;

import java.util.List;

/**
 * A message to be delivered to one client.
 *
 * @param qos the QoS of this delivery
 * @param retain the retain flag that is sent to the client
 * @param filterIds the identifiers of the matching subscriptions
 * @param expirySeconds the remaining expiry, or {@link PublishProperties#NO_EXPIRY}
 * @param packetId the id with which the client acknowledges the message; 0 for QoS 0
 * @param duplicate whether this may be a redelivery
 */
public record OutboundPublish(
    DeviceMessage deviceMessage,
    int qos,
    boolean retain,
    List<Integer> filterIds,
    long expirySeconds,
    int packetId,
    boolean duplicate) {

  public OutboundPublish {
    filterIds = List.copyOf(filterIds);
  }
}
