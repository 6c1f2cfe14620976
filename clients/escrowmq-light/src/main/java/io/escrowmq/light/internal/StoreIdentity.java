package io.escrowmq.light.internal;

import java.util.Optional;

/**
 * Identifies a broker's store. The ids survive a restore and a renaming.
 *
 * @param incarnation the opaque name of the store's current opening; may be empty
 * @param address the broker's address, {@code host:port}
 */
public record StoreIdentity(String clusterId, String shardId, String incarnation, String address) {
  /** The field of requests and responses that names the incarnation of an offset. */
  public static final String INCARNATION = "incarnation";

  /** The value of that field in the requests of a client that has no incarnation. */
  public static final String NO_INCARNATION = "-";

  /** Returns the incarnation to present with the offsets of a response. */
  public static String incarnationOf(InboundFrame response) {
    String incarnation = response.field(INCARNATION);
    return incarnation.isEmpty() ? NO_INCARNATION : incarnation;
  }

  /** Reads the response of a broker; empty if the broker does not know the request. */
  public static Optional<StoreIdentity> of(InboundFrame response, ServerEndpoint broker) {
    return response.code() == ProtocolCodes.SUCCESS
        ? Optional.of(
            new StoreIdentity(
                response.field("clusterId"),
                response.field("shardId"),
                response.field(INCARNATION),
                broker.toString()))
        : Optional.empty();
  }
}
