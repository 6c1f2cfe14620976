package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Finds the destination topics of transactions, including multi-message transactions. Blocks.
 *
 * @param broker the unchecked services
 */
record TransactionTopicResolver(BrokerServices broker) {

  /**
   * Returns a transaction's topics; empty if the transaction does not exist or its topics are no
   * longer known.
   */
  List<String> of(String handle) {
    return admin().find(handle).map(it -> of(it.entry())).orElse(List.of());
  }

  List<String> of(TransactionEntry entry) {
    if (!entry.topic().equals(JointServices.TOPIC)) {
      return entry.topic().isEmpty() ? List.of() : List.of(entry.topic());
    }
    if (entry.open().isPresent()) {
      return broker
          .sending()
          .multiMessageTransactions()
          .view(entry.handle(), entry.producerGroup())
          .toCompletableFuture()
          .join()
          .messages()
          .stream()
          .map(JointServices.Held::topic)
          .distinct()
          .toList();
    }
    return admin().find(entry.handle()).stream()
        .flatMap(found -> found.events().stream())
        .flatMap(TransactionTopicResolver::held)
        .distinct()
        .toList();
  }

  /** Returns the topics that an audit record concerns. */
  List<String> of(AuditEvent event) {
    if ("TOPIC".equals(String.valueOf(event.more().get("scope")))) {
      return List.of(String.valueOf(event.more().get("name")));
    }
    List<String> held = held(event).distinct().toList();
    String topic = topicOf(event.queue());
    if (!held.isEmpty()) {
      return held;
    }
    return topic.isEmpty() || topic.equals(JointServices.TOPIC)
        ? of(event.handle())
        : List.of(topic);
  }

  /** Returns the destination topics of a decided multi-message transaction. */
  private static Stream<String> held(AuditEvent event) {
    return event.more().get("holds") instanceof Collection<?> holds
        ? holds.stream()
            .filter(Map.class::isInstance)
            .map(hold -> topicOf(String.valueOf(((Map<?, ?>) hold).get("queue"))))
        : Stream.empty();
  }

  private static String topicOf(String queue) {
    int end = queue.lastIndexOf('-');
    return end < 0 ? "" : queue.substring(0, end);
  }

  private TransactionDesk admin() {
    return broker.operations().transactionAdmin();
  }
}
