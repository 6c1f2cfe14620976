package io.escrowmq.light;

import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.ServerEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * One version of a topic's write queues, by which keys choose their broker and queue. Servers apply
 * the same rule. Immutable.
 *
 * @param shares the brokers with write queues, sorted by name
 */
record KeyLayout(int version, List<Share> shares) {

  /** The version of a send whose destination no key has chosen. */
  static final int NO_VERSION = 0;

  /** The version of a route that names none. */
  static final int FIRST_VERSION = 1;

  /**
   * A send with a negative version only finds an earlier attempt, once the broker has the positive
   * version or a later one.
   */
  static final int LOOKUP_VERSION = -1;

  /**
   * Added to the version of a send whose idempotency key was not looked up at the former brokers.
   * The broker refuses the send unless it knows that none of them has the key.
   */
  static final int UNCHECKED_OFFSET = 100_000_000;

  /** The write queues of one broker. */
  record Share(ServerChannel broker, int queues) {}

  /**
   * One queue of one broker.
   *
   * @param version the layout version that the request names
   */
  record TargetQueue(ServerChannel broker, int queue, int version) {}

  /** Parses one of a route's layouts, and records the brokers' addresses. */
  static KeyLayout parse(String topic, JsonElement layout, BrokerRegistry registry) {
    List<Share> shares = new ArrayList<>();
    for (JsonElement share : layout.get("brokers").items()) {
      ServerEndpoint address = ServerEndpoint.parse(share.get("address").text());
      shares.add(
          new Share(
              registry.register(share.get("name").text(), address, topic),
              share.get("queues").number()));
    }
    return new KeyLayout(layout.get("version").number(), shares);
  }

  /** Adds a layout version to a request that carries messages. */
  static OutboundRequest naming(int version, OutboundRequest request) {
    return version == NO_VERSION ? request : request.with("layout", version);
  }

  int queueCount() {
    int count = 0;
    for (Share share : shares) {
      count += share.queues();
    }
    return count;
  }

  List<QueueName> queues(String topic) {
    return shares.stream()
        .flatMap(share ->
            IntStream.range(0, share.queues())
                .mapToObj(id -> new QueueName(topic, share.broker().name(), id)))
        .toList();
  }

  /** Returns the index of a key's queue, as SelectMessageQueueByHash does in official producers. */
  static int queueIndexOf(String orderingKey, int queues) {
    return Math.abs(orderingKey.hashCode() % queues);
  }

  TargetQueue selectQueue(String orderingKey) {
    return queueAt(queueIndexOf(orderingKey, queueCount()), version);
  }

  /** Returns the queue whose index {@code choice} selects, given the number of all queues. */
  TargetQueue selectQueue(IntUnaryOperator choice) {
    return queueAt(choice.applyAsInt(queueCount()), NO_VERSION);
  }

  private TargetQueue queueAt(int chosen, int namedVersion) {
    int index = chosen;
    for (Share share : shares) {
      if (index < share.queues()) {
        return new TargetQueue(share.broker(), index, namedVersion);
      }
      index -= share.queues();
    }
    throw new ClientException(
        ClientException.Kind.REFUSED,
        ProtocolCodes.MESSAGE_ILLEGAL,
        "the message selects queue %s, but the topic has only %s writable queues, numbered from 0"
            .formatted(chosen, queueCount()),
        null);
  }

  /**
   * Returns the broker for an idempotency key or a transaction key. Only the broker that has stored
   * the key can detect a repetition.
   */
  Share shareOf(String key) {
    return shares.get(Math.floorMod(key.hashCode(), shares.size()));
  }
}
