package io.escrowmq.tx.audit;

import io.escrowmq.spi.protocol.transactions.AuditEvent;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A message as the audit record of its transaction's decision describes it.
 *
 * @param keys empty unless the message was rolled back, or an operator decided it alone
 */
public record AuditedMessage(String topic, List<String> keys, boolean committed) {
  private static final int MAX_KEYS = 16;
  private static final int MAX_KEY_LENGTH = 255;

  /** Returns those of a message's keys that fit into an audit record. */
  public static List<String> recordable(List<String> keys) {
    return keys.stream().filter(key -> key.length() <= MAX_KEY_LENGTH).limit(MAX_KEYS).toList();
  }

  /** Returns the messages of a decision's record. */
  public static List<AuditedMessage> of(AuditEvent decision) {
    return fieldsOfMessages(decision.more())
        .map(it ->
            new AuditedMessage(
                AuditEventParser.topicOf(String.valueOf(it.get("queue"))),
                keysOf(it),
                "COMMIT".equals(it.get("decision"))))
        .toList();
  }

  /** Returns the keys of all messages in the fields of a record. */
  static Set<String> allKeys(Map<String, Object> fields) {
    if (!fields.containsKey(AuditTrail.KEYS) && !fields.containsKey("holds")) {
      return Set.of();
    }
    Set<String> keys = new LinkedHashSet<>();
    fieldsOfMessages(fields).forEach(it -> keys.addAll(keysOf(it)));
    return keys;
  }

  private static Stream<Map<?, ?>> fieldsOfMessages(Map<String, Object> fields) {
    return fields.get("holds") instanceof List<?> holds && !holds.isEmpty()
        ? holds.stream().map(it -> (Map<?, ?>) it)
        : Stream.of(fields);
  }

  private static List<String> keysOf(Map<?, ?> fields) {
    return fields.get(AuditTrail.KEYS) instanceof List<?> keys
        ? keys.stream().map(Object::toString).toList()
        : List.of();
  }
}
