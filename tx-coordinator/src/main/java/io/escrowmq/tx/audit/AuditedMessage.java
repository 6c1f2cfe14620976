package io.escrowmq.tx.audit;

import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A message as the audit record of its transaction's decision describes it.
 *
 * @param queue the topic and the queue's number, as in {@code orders-0}
 * @param sequence the number in a multi-message transaction; 0 for a half message
 * @param uniqueId empty unless a multi-message transaction has discarded the message, or an
 *     operator decided it
 * @param keys empty unless the message was rolled back, or an operator decided it
 */
public record AuditedMessage(
    String queue,
    int sequence,
    int generation,
    String uniqueId,
    List<String> keys,
    boolean committed) {
  private static final int MAX_KEYS = 16;
  private static final int MAX_KEY_LENGTH = 255;

  public String topic() {
    return AuditEventParser.topicOf(queue);
  }

  public QueueId queueId() {
    return new QueueId(topic(), Integer.parseInt(queue.substring(queue.lastIndexOf('-') + 1)));
  }

  /** Returns those of a message's keys that fit into an audit record. */
  public static List<String> recordable(List<String> keys) {
    return keys.stream().filter(key -> key.length() <= MAX_KEY_LENGTH).limit(MAX_KEYS).toList();
  }

  /** Returns the messages of a decision's record. */
  public static List<AuditedMessage> of(AuditEvent decision) {
    return fieldsOfMessages(decision.more())
        .map(it ->
            new AuditedMessage(
                String.valueOf(it.get("queue")),
                numberOf(it, "sequence"),
                numberOf(it, "generation"),
                idOf(it).orElse(""),
                keysOf(it),
                "COMMIT".equals(it.get("decision"))))
        .toList();
  }

  /** Returns the words by which a record is indexed for its messages. */
  static Set<String> allKeys(Map<String, Object> fields) {
    Set<String> marker =
        fields.containsKey(AuditTrail.KEYS_OMITTED)
            ? Set.of(AuditTrail.KEYS_OMITTED_WORD)
            : Set.of();
    if (!fields.containsKey(AuditTrail.KEYS) && !fields.containsKey("holds")) {
      return marker;
    }
    Set<String> keys = new LinkedHashSet<>(marker);
    fieldsOfMessages(fields)
        .forEach(it -> {
          keys.addAll(keysOf(it));
          idOf(it).ifPresent(keys::add);
        });
    return keys;
  }

  private static int numberOf(Map<?, ?> fields, String name) {
    return fields.get(name) instanceof Number number ? number.intValue() : 0;
  }

  private static Optional<String> idOf(Map<?, ?> fields) {
    return Optional.ofNullable(fields.get(AuditTrail.UNIQUE_ID)).map(Object::toString);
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
