package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.text.JsonText;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;

/**
 * Merges the pages of several brokers by store time, and detects a key whose messages have no known
 * order. Not thread-safe.
 */
final class BrokerPageMerger {
  private final Map<String, BufferedPage> pages = new TreeMap<>();

  /** The last message of each key in the current millisecond. */
  private final Map<String, BrokerMessage> lastByKey = new HashMap<>();

  private Instant current = Instant.MIN;
  private long pageCount;
  private Optional<String> unorderedKey = Optional.empty();

  /** A message as a broker returned it. */
  record BrokerMessage(String broker, JsonNode json, Instant storedAt, boolean approximateOrder) {}

  private record BufferedPage(long number, Deque<BrokerMessage> messages, boolean atEnd) {}

  boolean needsPage(String broker) {
    BufferedPage page = pages.get(broker);
    return page == null || page.messages().isEmpty();
  }

  boolean isAtEnd(String broker) {
    BufferedPage page = pages.get(broker);
    return page != null && page.messages().isEmpty() && page.atEnd();
  }

  void add(String broker, JsonNode page) {
    Deque<BrokerMessage> messages = new ArrayDeque<>();
    page.path("messages")
        .forEach(it ->
            messages.add(
                new BrokerMessage(
                    it.path("broker").asString(broker),
                    it,
                    Instant.parse(it.path("storedAt").asString()),
                    page.path("approximateOrder").asBoolean())));
    pages.put(broker, new BufferedPage(pageCount++, messages, page.path("atEnd").asBoolean()));
  }

  /** Removes up to {@code max} messages, for as long as no broker can still return an older one. */
  List<BrokerMessage> drain(int brokerCount, long max) {
    List<BrokerMessage> merged = new ArrayList<>();
    while (pages.size() == brokerCount && merged.size() < max) {
      Optional<BufferedPage> oldest =
          pages.values().stream()
              .filter(it -> !it.messages().isEmpty())
              .min(Comparator.comparing(it -> it.messages().getFirst().storedAt()))
              .filter(this::precedesUnreadPages);
      if (oldest.isEmpty()) {
        break;
      }
      merged.add(oldest.get().messages().removeFirst());
      checkOrder(merged.getLast());
    }
    return merged;
  }

  private boolean precedesUnreadPages(BufferedPage page) {
    return pages.values().stream()
        .allMatch(it -> !it.messages().isEmpty() || (it.atEnd() && it.number() > page.number()));
  }

  private void checkOrder(BrokerMessage message) {
    if (!message.storedAt().equals(current)) {
      current = message.storedAt();
      lastByKey.clear();
    }
    String orderingKey = message.json().path("orderingKey").asString("");
    String key =
        orderingKey.isEmpty()
            ? String.join(" ", JsonText.list(message.json().path("keys")))
            : orderingKey;
    BrokerMessage last = key.isEmpty() ? null : lastByKey.put(key, message);
    if (last != null && !isOrderKnown(last, message)) {
      unorderedKey = Optional.of(key);
    }
  }

  private static boolean isOrderKnown(BrokerMessage first, BrokerMessage second) {
    return first.broker().equals(second.broker())
        && (first.json().path("queue").equals(second.json().path("queue"))
            || !(first.approximateOrder() || second.approximateOrder()));
  }

  /** Returns a key of which two messages may have been returned in the wrong order. */
  Optional<String> unorderedKey() {
    return unorderedKey;
  }
}
