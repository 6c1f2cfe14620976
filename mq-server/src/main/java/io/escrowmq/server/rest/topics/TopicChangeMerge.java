package io.escrowmq.server.rest.topics;

import io.escrowmq.broker.topics.TopicChangeService;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.topics.TopicController.TopicLoss;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.http.HttpStatus;

/**
 * Changes or deletes a topic on all brokers. A preview reports the messages lost on all brokers
 * together, and the parameter {@code expected} is compared with that sum.
 */
final class TopicChangeMerge implements MergeFunction {

  @Override
  public BrokerResponse merge(ScatterGather request) {
    boolean preview = Boolean.parseBoolean(request.parameters().apply("preview"));
    String expected = request.parameters().apply("expected");
    // The guards depend on each broker's messages, so all brokers are asked before any is changed.
    BrokerResponse response = lossOfAll(request);
    boolean unavailable = response.status() >= HttpStatus.INTERNAL_SERVER_ERROR.value();
    if (preview || (!response.ok() && (expected != null || !unavailable))) {
      return response;
    }
    if (response.ok()) {
      TopicLoss loss = response.read(TopicLoss.class);
      TopicChangeService.requireNoTransactions(loss.inTransactions());
      MessageLossGuard.requireUnread(
          expected == null ? null : MessageLossGuard.parse(expected), loss.unread());
    }
    return new MergeFunction.ReplicatedChange().merge(request);
  }

  /**
   * Returns the total loss over all brokers, or the error of a broker that rejected the preview.
   */
  private static BrokerResponse lossOfAll(ScatterGather request) {
    Map<String, BrokerResponse> byBroker = request.sendToAll(Map.of("preview", "true"));
    Collection<BrokerResponse> previews = byBroker.values();
    Optional<BrokerResponse> refusal =
        byBroker.entrySet().stream()
            .filter(it -> !it.getValue().isInRequestedState(request.method()))
            .findFirst()
            .map(it ->
                previews.stream().anyMatch(BrokerResponse::ok)
                    ? it.getValue()
                        .withDetail(
                            "Not applied on any broker: broker "
                                + it.getKey()
                                + " refused: "
                                + it.getValue().text("detail"),
                            "")
                    : it.getValue());
    List<TopicLoss> losses =
        previews.stream().filter(BrokerResponse::ok).map(it -> it.read(TopicLoss.class)).toList();
    if (refusal.isPresent() || losses.isEmpty()) {
      return refusal.orElseGet(() -> previews.iterator().next());
    }
    return BrokerResponse.merged(TopicLoss.ofAll(losses), previews);
  }
}
