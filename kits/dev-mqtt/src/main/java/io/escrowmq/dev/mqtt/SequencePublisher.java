package io.escrowmq.dev.mqtt;

import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Publishes 0, 1, 2 and so on to one MQTT topic, with several messages in flight, and retransmits
 * as the standard requires.
 */
public final class SequencePublisher extends ReconnectingClient {

  private static final int MAX_IN_FLIGHT = 8;

  /** The number of packet identifiers. Small, so that identifiers are reused constantly. */
  private static final int IDS = 12;

  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final String path;
  private final int flags;
  private final Map<Integer, Integer> inFlight = new LinkedHashMap<>();
  private final Set<Integer> released = new HashSet<>();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final AtomicInteger sent = new AtomicInteger();
  private volatile int maxMessages = Integer.MAX_VALUE;
  private volatile int fastUntil = Integer.MAX_VALUE;
  private int lastId;

  /** Creates a publisher whose messages are all retained. */
  public SequencePublisher(
      Supplier<InetSocketAddress> servers, ConnectBuilder connectBuilder, String path, int qos) {
    super(servers, connectBuilder);
    this.path = path;
    this.flags = qos << 1 | 1;
  }

  @Override
  void use(MqttTestClient mqttTestClient) {
    inFlight.forEach((id, number) -> {
      if (released.contains(id)) {
        mqttTestClient.sendAck(ServerPacket.PUBREL, id);
      } else {
        mqttTestClient.send(mqttTestClient.message(flags | 8, id, path, number.toString()));
      }
    });
    while (true) {
      fill(mqttTestClient);
      ServerPacket ack = mqttTestClient.next();
      if (ack.type() == ServerPacket.DISCONNECT) {
        return;
      }
      onAck(mqttTestClient, ack);
    }
  }

  private void fill(MqttTestClient mqttTestClient) {
    while (inFlight.size() < MAX_IN_FLIGHT && sent.get() < maxMessages) {
      if (sent.get() >= fastUntil) {
        LockSupport.parkNanos(SLOW_NANOS);
      }
      do {
        lastId = lastId % IDS + 1;
      } while (inFlight.containsKey(lastId));
      int number = sent.getAndIncrement();
      inFlight.put(lastId, number);
      mqttTestClient.send(mqttTestClient.message(flags, lastId, path, Integer.toString(number)));
    }
  }

  private void onAck(MqttTestClient mqttTestClient, ServerPacket ack) {
    if (ack.code() != 0 || !inFlight.containsKey(ack.id())) {
      throw new IllegalStateException("the publisher received an unexpected packet: " + ack);
    }
    if (ack.type() == ServerPacket.PUBREC) {
      released.add(ack.id());
      mqttTestClient.sendAck(ServerPacket.PUBREL, ack.id());
    } else {
      inFlight.remove(ack.id());
      released.remove(ack.id());
      acknowledged.incrementAndGet();
    }
  }

  /** Returns the number of fully acknowledged messages. */
  public int acknowledged() {
    return acknowledged.get();
  }

  /** Sends this many more messages at full speed, then ten per second. */
  public void throttleAfter(int messages) {
    fastUntil = sent.get() + messages;
  }

  /** Stops after a few more messages, and returns the total that will have been sent. */
  public int finish() {
    // The limit leaves room for the messages that the publishing thread is sending concurrently.
    maxMessages = sent.get() + MAX_IN_FLIGHT + 1;
    return maxMessages;
  }
}
