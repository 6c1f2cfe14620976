package io.escrowmq.benchmarks.speed;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;

/**
 * Many MQTT 3.1.1 clients that publish with QoS 1 at a fixed total rate, and one client that
 * subscribes to all of them. Not thread-safe.
 */
final class MqttFanIn implements AutoCloseable {

  static final int PUBLISHERS = 100;

  private static final int PROTOCOL_LEVEL = 4;
  private static final int QOS_1_FLAGS = 2;

  private final List<MqttTestClient> publishers = new ArrayList<>();
  private final List<byte[]> packets = new ArrayList<>();
  private final MqttTestClient subscriber;

  MqttFanIn(InetSocketAddress server, int bodyBytes) {
    for (int i = 0; i < PUBLISHERS; i++) {
      MqttTestClient publisher = connect(server, "publisher-" + i);
      publishers.add(publisher);
      packets.add(publisher.message(QOS_1_FLAGS, 1, "fan-in/" + i, "x".repeat(bodyBytes)));
    }
    subscriber = connect(server, "subscriber");
    subscriber.subscribe("fan-in/#", 1);
  }

  private static MqttTestClient connect(InetSocketAddress server, String clientId) {
    MqttTestClient client =
        MqttTestClient.connect(server, new ConnectBuilder(PROTOCOL_LEVEL, clientId));
    client.expectAccepted();
    return client;
  }

  /**
   * Publishes for the given time, and waits until the subscriber has received every message.
   *
   * @param rate messages per second
   * @return the number of messages
   */
  long run(double rate, Duration length) throws ExecutionException, InterruptedException {
    long messages = (long) (rate * length.toMillis() / 1e3);
    FutureTask<Long> receiver = new FutureTask<>(() -> receive(messages));
    Thread.ofPlatform().daemon().name("mqtt-subscriber").start(receiver);
    long startNanos = System.nanoTime();
    for (long i = 0; i < messages + PUBLISHERS; i++) {
      MqttTestClient publisher = publishers.get((int) (i % PUBLISHERS));
      if (i >= PUBLISHERS) {
        // Wait for the acknowledgement of this publisher's previous message.
        publisher.expect(ServerPacket.PUBACK);
      }
      if (i < messages) {
        LockSupport.parkNanos(startNanos + (long) (i * 1e9 / rate) - System.nanoTime());
        publisher.send((Object) packets.get((int) (i % PUBLISHERS)));
      }
    }
    return receiver.get();
  }

  /**
   * Receives the given number of messages on the subscriber's connection. If a message is missing,
   * the connection's read timeout fails the run.
   */
  private long receive(long messages) {
    for (long i = 0; i < messages; i++) {
      subscriber.take();
    }
    return messages;
  }

  @Override
  public void close() {
    publishers.forEach(MqttTestClient::close);
    subscriber.close();
  }
}
