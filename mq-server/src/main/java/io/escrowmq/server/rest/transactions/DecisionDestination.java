package io.escrowmq.server.rest.transactions;

import io.escrowmq.http.api.TransactionView;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.transactions.AuditEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The destination of a decided transaction's messages.
 *
 * @param topics separated by spaces; empty for a transaction without messages
 * @param queue null unless all messages have the same queue
 * @param offset null if unknown, and for a multi-message transaction
 */
record DecisionDestination(String topics, @Nullable Integer queue, @Nullable Long offset) {

  static DecisionDestination of(AuditEvent event) {
    boolean joint = TransactionView.topicOf(event.queue()).equals(JointServices.TOPIC);
    List<String> queues = joint ? memberQueues(event) : List.of(event.queue());
    return new DecisionDestination(
        queues.stream().map(TransactionView::topicOf).distinct().collect(Collectors.joining(" ")),
        queues.size() == 1 ? TransactionView.numberOf(queues.getFirst()) : null,
        joint || event.queueOffset() < 0 ? null : event.queueOffset());
  }

  /** Omits the messages that a commit has discarded. */
  private static List<String> memberQueues(AuditEvent event) {
    String decision = event.decision().map(Enum::name).orElse("");
    List<String> queues = new ArrayList<>();
    if (event.more().get("holds") instanceof List<?> holds) {
      for (Object hold : holds) {
        if (hold instanceof Map<?, ?> fields && decision.equals(fields.get("decision"))) {
          queues.add(String.valueOf(fields.get("queue")));
        }
      }
    }
    return queues.stream().distinct().sorted().toList();
  }
}
