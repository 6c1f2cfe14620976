package io.escrowmq.dev.mqtt;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** Subscribes once, and records every message as an application would receive it. */
public final class SequenceSubscriber extends ReconnectingClient {

  private final String filter;
  private final int qos;
  private final Set<Integer> unreleasedIds = new HashSet<>();
  private final Map<String, List<Integer>> numbers = new HashMap<>();
  private volatile boolean subscribed;

  /** Creates a subscriber for the messages of a {@link SequencePublisher}. */
  public SequenceSubscriber(
      Supplier<InetSocketAddress> servers, ConnectBuilder connectBuilder, String filter, int qos) {
    super(servers, connectBuilder);
    this.filter = filter;
    this.qos = qos;
  }

  @Override
  void use(MqttTestClient mqttTestClient) {
    if (!subscribed) {
      ServerPacket subAck = mqttTestClient.subscribe(filter, qos);
      if (subAck.code() != qos) {
        throw new IllegalStateException("the subscriber received an unexpected SUBACK: " + subAck);
      }
      subscribed = true;
    }
    for (ServerPacket serverPacket = mqttTestClient.next();
        serverPacket.type() != ServerPacket.DISCONNECT;
        serverPacket = mqttTestClient.next()) {
      if (serverPacket.type() == ServerPacket.PUBREL) {
        unreleasedIds.remove(serverPacket.id());
        mqttTestClient.sendAck(ServerPacket.PUBCOMP, serverPacket.id());
      } else {
        if (serverPacket.qos() < 2 || unreleasedIds.add(serverPacket.id())) {
          recordMessage(serverPacket);
        }
        mqttTestClient.sendAck(
            serverPacket.qos() == 1 ? ServerPacket.PUBACK : ServerPacket.PUBREC, serverPacket.id());
      }
    }
  }

  private synchronized void recordMessage(ServerPacket message) {
    numbers
        .computeIfAbsent(message.path(), _ -> new ArrayList<>())
        .add(Integer.valueOf(message.text()));
  }

  /** Starts without subscribing, for a session that already has the subscription. */
  public void resume() {
    subscribed = true;
    start();
  }

  public boolean isSubscribed() {
    return subscribed;
  }

  /** Returns the numbers received on an MQTT topic, in order of arrival. */
  public synchronized List<Integer> numbers(String path) {
    return List.copyOf(numbers.getOrDefault(path, List.of()));
  }

  /** Whether this number was received on an MQTT topic. */
  public synchronized boolean has(String path, int number) {
    return numbers.getOrDefault(path, List.of()).contains(number);
  }
}
