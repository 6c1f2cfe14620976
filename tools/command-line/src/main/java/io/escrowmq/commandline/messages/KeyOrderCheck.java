package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.text.JsonText;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Detects a key whose messages have no known order. Not thread-safe. */
final class KeyOrderCheck {

  /** The last message of each key in the current millisecond. */
  private final Map<String, ReadMessage> lastByKey = new HashMap<>();

  private Instant current = Instant.MIN;
  private Optional<String> unorderedKey = Optional.empty();

  private record ReadMessage(JsonNode json, boolean approximateOrder) {}

  /** Checks the next message. {@code approximateOrder} is the member of the message's page. */
  void check(JsonNode json, boolean approximateOrder) {
    ReadMessage message = new ReadMessage(json, approximateOrder);
    Instant storedAt = Instant.parse(json.path("storedAt").asString());
    if (!storedAt.equals(current)) {
      current = storedAt;
      lastByKey.clear();
    }
    String orderingKey = message.json().path("orderingKey").asString("");
    String key =
        orderingKey.isEmpty()
            ? String.join(" ", JsonText.list(message.json().path("keys")))
            : orderingKey;
    ReadMessage last = key.isEmpty() ? null : lastByKey.put(key, message);
    if (last != null && !isOrderKnown(last, message)) {
      unorderedKey = Optional.of(key);
    }
  }

  private static boolean isOrderKnown(ReadMessage first, ReadMessage second) {
    return first.json().path("broker").equals(second.json().path("broker"))
        && (first.json().path("queue").equals(second.json().path("queue"))
            || !(first.approximateOrder() || second.approximateOrder()));
  }

  /** Returns a key of which two messages may have been returned in the wrong order. */
  Optional<String> unorderedKey() {
    return unorderedKey;
  }
}
