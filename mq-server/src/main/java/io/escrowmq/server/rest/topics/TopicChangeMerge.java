package io.escrowmq.server.rest.topics;

import io.escrowmq.broker.topics.TopicChangeService;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.topics.TopicController.TopicLoss;
import java.util.Optional;

/** Until the catalog is active, changes or deletes a topic on each broker. */
final class TopicChangeMerge implements MergeFunction {
  @Override
  public BrokerResponse merge(ScatterGather request) {
    return ShardDataChange.afterPreviews(
        request,
        TopicLoss.class,
        it -> TopicLoss.ofAll(it, Optional.empty()),
        (loss, expected) -> {
          TopicChangeService.requireNoTransactions(loss.inTransactions());
          MessageLossGuard.requireUnread(expected, loss.unread());
        });
  }
}
