package io.escrowmq.simulation.cluster;

import io.escrowmq.simulation.driver.History;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The model of a cluster's messages: what producers have decided, and what was stored and read. */
final class MessageLedger {
  static final String TOPIC = "orders";
  private static final String PREFIX = "#";

  private final History history;
  private final List<Entry> entries = new ArrayList<>();

  enum State {
    /** Undecided, rolled back or abandoned. */
    UNCOMMITTED,
    /** Sent without a successful response, and not repeated. */
    UNKNOWN,
    /** Decided by its producer, which repeats its requests until they succeed. */
    COMMITTED
  }

  /** One message. The numbers of a key's messages give their order. */
  static final class Entry {
    private final int number;
    private final String topic;
    private final String key;
    private final Set<String> receivedBy = new HashSet<>();
    private State state;
    private boolean stored;

    private Entry(int number, String topic, String key, State state) {
      this.number = number;
      this.topic = topic;
      this.key = key;
      this.state = state;
    }

    String key() {
      return key;
    }

    String body() {
      return PREFIX + number;
    }

    void commit() {
      state = State.COMMITTED;
    }

    boolean isCommitted() {
      return state == State.COMMITTED;
    }

    boolean isStored() {
      return stored;
    }

    SendRequest request(TopicLayout.Target target, Map<String, String> moreProperties) {
      Map<String, String> properties = new HashMap<>(moreProperties);
      properties.put(MessageProperties.UNIQUE_KEY, "%032X".formatted(number));
      properties.put(PropertyNames.ORDERING_KEY, key);
      return ClusterClient.request(topic, target, properties, body());
    }

    @Override
    public String toString() {
      return "%s(%s/%s)".formatted(body(), topic, key);
    }
  }

  MessageLedger(History history) {
    this.history = history;
  }

  Entry create(String topic, String key, State state) {
    entries.add(new Entry(entries.size(), topic, key, state));
    return entries.getLast();
  }

  void onStored(int shard, Message message) {
    original(message)
        .ifPresent(entry -> {
          history.record(
              "stored",
              "%s at shard %d, %d-%d"
                  .formatted(entry, shard, message.queue(), message.queueOffset()));
          Invariant.VISIBILITY.require(
              entry.state != State.UNCOMMITTED, "%s is visible without a commit", entry);
          Invariant.VISIBILITY.require(!entry.stored, "%s was stored twice", entry);
          entry.stored = true;
        });
  }

  void onDelivered(String group, boolean ordered, Message message) {
    Entry entry = find(message).orElseThrow();
    history.record("delivered", entry + " to " + group);
    Invariant.VISIBILITY.require(entry.stored, "%s was delivered without being stored", entry);
    if (entry.receivedBy.add(group) && ordered) {
      List<Entry> overtaking =
          entries.stream()
              .skip(entry.number + 1L)
              .filter(it -> it.key.equals(entry.key) && it.receivedBy.contains(group))
              .toList();
      Invariant.KEY_ORDER.require(
          overtaking.isEmpty(), group + " received %s before %s", overtaking, entry);
    }
  }

  List<Entry> unstored() {
    return entries.stream().filter(it -> it.isCommitted() && !it.stored).toList();
  }

  List<Entry> undelivered(String group) {
    return entries.stream()
        .filter(it -> it.stored && it.topic.equals(TOPIC) && !it.receivedBy.contains(group))
        .toList();
  }

  /** Checks that the store still has every committed message, unless all groups have read it. */
  void recount(List<Message> visible) {
    Set<Entry> found =
        visible.stream().flatMap(it -> original(it).stream()).collect(Collectors.toSet());
    List<Entry> missing =
        entries.stream()
            .filter(it -> it.isCommitted() && it.receivedBy.isEmpty() && !found.contains(it))
            .toList();
    Invariant.NO_LOSS.require(missing.isEmpty(), "unread messages have disappeared: %s", missing);
  }

  /** Ignores the copies in retry topics. */
  private Optional<Entry> original(Message message) {
    return find(message).filter(it -> it.topic.equals(message.topic()));
  }

  private Optional<Entry> find(Message message) {
    return Optional.of(SampleMessages.textOf(message))
        .filter(it -> it.matches(PREFIX + "\\d+"))
        .map(it -> entries.get(Integer.parseInt(it.substring(PREFIX.length()))));
  }
}
