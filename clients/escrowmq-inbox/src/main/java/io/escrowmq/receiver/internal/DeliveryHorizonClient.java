package io.escrowmq.receiver.internal;

import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** Asks all brokers for the oldest message that a listener can still receive. Thread-safe. */
public final class DeliveryHorizonClient {
  /** Among the topics of a request, this one stands for the commands of all saga steps. */
  public static final String ALL_STEPS = "EMQ_SAGA";

  /** A broker may have to read all of its retries and dead letters. */
  private static final long TIMEOUT_MS = 30_000;

  private final Wire wire;

  public DeliveryHorizonClient(Wire wire) {
    this.wire = wire;
  }

  /** Returns the age of that message. Blocks, and throws unless every broker has answered. */
  public Duration oldestAge(String group, List<String> topics) {
    List<String> brokers = wire.brokers(ProtocolCodes.TRANSACTION_TOPIC);
    long shards = 1;
    long ageMs = 0;
    for (String broker : brokers) {
      OutboundRequest request =
          new OutboundRequest(ProtocolCodes.GET_DELIVERY_HORIZON)
              .with("consumerGroup", group)
              .with("topic", String.join(",", topics))
              .withTimeout(TIMEOUT_MS);
      InboundFrame response =
          Wire.await(
              wire.ask(
                  broker,
                  request,
                  "finding the oldest message",
                  Set.of(ProtocolCodes.NOT_SUPPORTED)));
      if (response.code() != ProtocolCodes.SUCCESS) {
        throw new IllegalStateException(
            "the broker "
                + broker
                + " does not support inbox cleaning: for Apache RocketMQ, set escrowmq.client.inbox.clean=false");
      }
      if (topics.contains(ALL_STEPS) && !response.fields().containsKey("allSteps")) {
        throw new IllegalStateException(
            "the broker "
                + broker
                + " does not know the commands of all saga steps: upgrade the server");
      }
      ageMs = Math.max(ageMs, Long.parseLong(response.field("ageMs")));
      shards = Math.max(shards, response.number("shards"));
    }
    if (brokers.size() < shards) {
      throw new IllegalStateException(
          "the name server lists %s of %s EscrowMQ brokers, and all must be running"
              .formatted(brokers.size(), shards));
    }
    return Duration.ofMillis(ageMs);
  }
}
