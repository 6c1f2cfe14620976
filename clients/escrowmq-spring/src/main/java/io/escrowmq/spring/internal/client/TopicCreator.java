package io.escrowmq.spring.internal.client;

import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.spring.EscrowTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates one declared topic, and compares the topic with its declaration. Blocks; used by one
 * thread.
 */
final class TopicCreator {
  private static final Logger log = LoggerFactory.getLogger(TopicCreator.class);
  private static final int CREATE_TOPIC = 17;
  private static final int TOPIC_CONFIG = 351;
  private static final int READ_AND_WRITE = 6;

  private final Wire wire;
  private final String topic;
  private final EscrowTopic declaration;

  /** The brokers that an interrupted creation has not reached. */
  private final Set<String> remaining = new TreeSet<>();

  TopicCreator(Wire wire, EscrowTopic declaration) {
    this.wire = wire;
    this.topic = declaration.name();
    this.declaration = declaration;
  }

  /**
   * Creates the topic if no broker has it. An existing topic is not extended to other brokers,
   * because ordering keys would move to other queues.
   */
  void createIfMissing() {
    List<String> hosts = wire.brokers(topic);
    if (hosts.isEmpty()) {
      remaining.clear();
      remaining.addAll(allBrokers());
    }
    hosts.forEach(remaining::remove);
    for (String broker : List.copyOf(remaining)) {
      // The request would overwrite an existing topic, and a route may be out of date.
      if (config(broker).code() != ProtocolCodes.SUCCESS) {
        create(broker);
      }
      remaining.remove(broker);
    }
  }

  private List<String> allBrokers() {
    return Wire.await(wire.knownBrokers(ProtocolCodes.TRANSACTION_TOPIC));
  }

  private void create(String broker) {
    String attributes =
        declaration.attributes().entrySet().stream()
            .map(it -> "+" + it.getKey() + "=" + it.getValue())
            .collect(Collectors.joining(","));
    OutboundRequest request =
        new OutboundRequest(CREATE_TOPIC)
            .with("topic", topic)
            .with("readQueueNums", declaration.queues())
            .with("writeQueueNums", declaration.queues())
            .with("perm", READ_AND_WRITE)
            .with("attributes", attributes);
    Wire.await(wire.askRepeatable(broker, request, "creating the declared topic " + topic));
    log.info("Created the topic {} with {} queues on {}", topic, declaration.queues(), broker);
  }

  /**
   * Returns the differences from the declaration. The queues are read from the route, which needs
   * no right.
   */
  List<String> differences() {
    Map<String, JsonElement> hosts = new TreeMap<>();
    if (!wire.brokers(topic).isEmpty()) {
      OutboundRequest route = new OutboundRequest(ProtocolCodes.ROUTE).with("topic", topic);
      for (JsonElement queues :
          wire.askNameServer(route, "looking up topic " + topic)
              .jsonElement()
              .get("queueDatas")
              .items()) {
        hosts.put(queues.get("brokerName").text(), queues);
      }
    }
    List<String> found = new ArrayList<>();
    allBrokers().stream()
        .filter(broker -> !hosts.containsKey(broker))
        .forEach(broker -> found.add(broker + " does not serve the topic"));
    hosts.forEach((broker, queues) -> {
      int actual = queues.get("writeQueueNums").number();
      if (actual != declaration.queues()) {
        found.add(broker + " has " + actual + " queues instead of " + declaration.queues());
      }
      if (!declaration.attributes().isEmpty()) {
        compareAttributes(broker, found);
      }
    });
    return found;
  }

  private void compareAttributes(String broker, List<String> found) {
    InboundFrame config = config(broker);
    if (config.code() != ProtocolCodes.SUCCESS) {
      found.add(
          "the attributes on "
              + broker
              + " cannot be read, which needs the right Get or Sub on the topic");
      return;
    }
    JsonElement stored = config.jsonElement().get("attributes");
    new TreeMap<>(declaration.attributes())
        .forEach((name, declared) -> {
          String actual = stored.get(name).text();
          if (!actual.equals(declared)) {
            found.add(
                "%s has %s=%s instead of %s"
                    .formatted(broker, name, actual.isEmpty() ? "(not set)" : actual, declared));
          }
        });
  }

  private InboundFrame config(String broker) {
    return Wire.await(
        wire.ask(
            broker,
            new OutboundRequest(TOPIC_CONFIG).with("topic", topic),
            "reading topic " + topic,
            Set.of(ProtocolCodes.NO_TOPIC, ProtocolCodes.NO_PERMISSION)));
  }
}
