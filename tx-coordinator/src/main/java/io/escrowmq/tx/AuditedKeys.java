package io.escrowmq.tx;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.tx.audit.AuditTrail;
import io.escrowmq.tx.audit.AuditedMessage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;

/**
 * The keys and unique ids of the messages that a multi-message transaction discards or that an
 * operator commits, as far as they fit into the decision's audit record.
 *
 * @param fields the fields of each message in the record, by sequence number
 */
record AuditedKeys(Map<Integer, Map<String, Object>> fields, boolean complete) {
  static final AuditedKeys NONE = new AuditedKeys(Map.of(), true);

  private static final int MAX_MESSAGES = 100;
  private static final int MAX_ID_BYTES = 64;

  /** At three bytes for each character, keys and ids still fit into the record's properties. */
  private static final int MAX_KEY_CHARS = 8_000;

  static AuditedKeys read(List<Integer> sequences, IntFunction<Optional<Message>> reader) {
    Map<Integer, Map<String, Object>> fields = new HashMap<>();
    boolean complete = true;
    int chars = 0;
    for (int sequence : sequences) {
      Optional<Message> message = reader.apply(sequence);
      List<String> allKeys = message.map(Message::keys).orElse(List.of());
      List<String> keys = AuditedMessage.recordable(allKeys);
      chars += keys.stream().mapToInt(key -> key.length() + 1).sum();
      if (chars > MAX_KEY_CHARS || fields.size() == MAX_MESSAGES) {
        return new AuditedKeys(fields, false);
      }
      Optional<String> id = message.flatMap(Message::uniqueKey);
      Optional<String> shortId = id.filter(it -> it.getBytes(UTF_8).length <= MAX_ID_BYTES);
      complete &= keys.equals(allKeys) && shortId.equals(id);
      Map<String, Object> ofMessage = new TreeMap<>();
      shortId.ifPresent(it -> ofMessage.put(AuditTrail.UNIQUE_ID, it));
      if (!keys.isEmpty()) {
        ofMessage.put(AuditTrail.KEYS, keys);
      }
      fields.put(sequence, ofMessage);
    }
    return new AuditedKeys(fields, complete);
  }
}
