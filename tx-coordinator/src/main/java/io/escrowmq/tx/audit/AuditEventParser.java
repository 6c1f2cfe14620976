package io.escrowmq.tx.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.tx.requests.TxHandle;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Parses records of the audit trail. Missing strings are empty, and missing numbers are -1. */
public final class AuditEventParser {

  private AuditEventParser() {}

  /**
   * Parses a message of the audit topic. The result does not include the offset of the
   * transaction's message.
   *
   * @throws IllegalArgumentException if the message is not an audit record
   */
  static AuditEvent of(Message message) {
    Map<String, Object> fields = AuditJson.read(UTF_8.decode(message.body()).toString());
    String decision = text(fields, "decision");
    return new AuditEvent(
        message.queueOffset(),
        text(fields, "event"),
        number(fields, "at"),
        TxHandle.parse(text(fields, "handle")).toString(),
        text(fields, "group"),
        text(fields, "key"),
        text(fields, "queue"),
        text(fields, "by"),
        text(fields, "identity"),
        text(fields, "reason"),
        decision.isEmpty() ? Optional.empty() : Optional.of(Decision.valueOf(decision)),
        -1,
        fields);
  }

  /** Returns a copy with the offset of the message that the decision made visible. */
  public static AuditEvent withOffset(AuditEvent event, long queueOffset) {
    return new AuditEvent(
        event.auditOffset(),
        event.event(),
        event.atMs(),
        event.handle(),
        event.producerGroup(),
        event.key(),
        event.queue(),
        event.by(),
        event.identity(),
        event.reason(),
        event.decision(),
        queueOffset,
        event.more());
  }

  /** Whether any message of the transaction was for the topic. */
  public static boolean isFor(AuditEvent event, String topic) {
    return topicOf(event.queue()).equals(topic)
        || (event.more().get("holds") instanceof List<?> holds
            && holds.stream()
                .anyMatch(hold ->
                    hold instanceof Map<?, ?> fields
                        && topicOf("" + fields.get("queue")).equals(topic)));
  }

  /** Returns a numeric field that only some events have. */
  public static long number(AuditEvent event, String field) {
    return number(event.more(), field);
  }

  static String topicOf(String queue) {
    int end = queue.lastIndexOf('-');
    return end < 0 ? "" : queue.substring(0, end);
  }

  private static String text(Map<String, Object> fields, String name) {
    Object value = fields.get(name);
    return value == null ? "" : value.toString();
  }

  private static long number(Map<String, Object> fields, String name) {
    return fields.get(name) instanceof Number number ? number.longValue() : -1;
  }
}
