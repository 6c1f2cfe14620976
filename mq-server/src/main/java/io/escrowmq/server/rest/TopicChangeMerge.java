package io.escrowmq.server.rest;

import io.escrowmq.server.rest.TopicController.TopicLoss;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Changes or deletes a topic on all brokers. A preview reports the messages lost on all brokers
 * together, and the parameter {@code expected} is compared with that sum.
 */
final class TopicChangeMerge implements MergeFunction {

  @Override
  public BrokerResponse merge(ScatterGather request) {
    boolean preview = Boolean.parseBoolean(request.parameters().apply("preview"));
    String expected = request.parameters().apply("expected");
    if (preview) {
      return lossOfAll(request);
    }
    if (expected != null) {
      BrokerResponse loss = lossOfAll(request);
      if (!loss.ok()) {
        return loss;
      }
      MessageLossGuard.require(MessageLossGuard.parse(expected), loss.read(TopicLoss.class));
    }
    return new MergeFunction.ReplicatedChange().merge(request);
  }

  /**
   * Returns the total loss over all brokers, or the error of a broker that rejected the preview.
   */
  private static BrokerResponse lossOfAll(ScatterGather request) {
    Collection<BrokerResponse> previews = request.sendToAll(Map.of("preview", "true")).values();
    Optional<BrokerResponse> refusal =
        previews.stream().filter(it -> !it.isInRequestedState(request.method())).findFirst();
    List<TopicLoss> losses =
        previews.stream().filter(BrokerResponse::ok).map(it -> it.read(TopicLoss.class)).toList();
    if (refusal.isPresent() || losses.isEmpty()) {
      return refusal.orElseGet(() -> previews.iterator().next());
    }
    return BrokerResponse.merged(TopicLoss.ofAll(losses), previews);
  }
}
