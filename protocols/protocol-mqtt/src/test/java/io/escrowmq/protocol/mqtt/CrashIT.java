package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ReconnectingClient;
import io.escrowmq.dev.mqtt.SequencePublisher;
import io.escrowmq.dev.mqtt.SequenceSubscriber;
import io.escrowmq.spi.storage.Bytes;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The MQTT server crashes at an arbitrary moment, and a new one recovers the stored sessions. Tests
 * that kill a process are in crash-tests.
 */
final class CrashIT {

  @Test
  void anIdleSessionWritesNothingAndStillGoesOnWhereItWas() throws Exception {
    try (MqttFixture server = MqttFixture.plain()) {
      MqttTestClient idle = server.connect(ConnectBuilder.of("idle").durable());
      idle.subscribe("t/idle", 0x21);
      MqttTestClient busy = server.connect(ConnectBuilder.of("busy").durable());
      busy.subscribe("t/busy", 1);
      Bytes key = Bytes.utf8("\0idle");
      long version = server.storage.tables().get("device-sessions", key).orElseThrow().version();
      server.device().publish("t/busy", "not acknowledged");
      int id = busy.next().id();
      await().until(() -> server.rows("device-readers") == 1);
      assertThat(server.storage.tables().get("device-sessions", key).orElseThrow().version())
          .isEqualTo(version);

      server.crash();
      assertThat(server.desk().find("", "idle").orElseThrow().behind()).isZero();
      server.device().publish("t/idle", "meanwhile");
      server.subscriber("t/#", 1);
      server.restart();

      assertThat(server.connect(ConnectBuilder.of("idle").durable()).take().text())
          .isEqualTo("meanwhile");
      assertThat(server.connect(ConnectBuilder.of("busy").durable()).take().id()).isEqualTo(id);
    }
  }

  @Test
  void qos1LosesNothingAndQos2DoublesNothing() throws Exception {
    long seed = Long.getLong("escrowmq.seed", System.nanoTime());
    System.out.println("CrashIT: -Descrowmq.seed=" + seed);
    Random random = new Random(seed);
    try (MqttFixture server = new MqttFixture(MqttFixture.queues(3), Map.of(), Optional.empty())) {
      AtomicReference<InetSocketAddress> at = new AtomicReference<>(server.address());
      SequenceSubscriber exact =
          new SequenceSubscriber(
              at::get, ConnectBuilder.of("exact").durable().with(0x21, (short) 5), "m/#", 2);
      SequenceSubscriber wide =
          new SequenceSubscriber(at::get, new ConnectBuilder(4, "wide").durable(), "#", 1);
      SequencePublisher once =
          new SequencePublisher(at::get, new ConnectBuilder(4, "once").durable(), "m/once", 2);
      SequencePublisher often =
          new SequencePublisher(at::get, ConnectBuilder.of("often").durable(), "m/often", 1);
      List<ReconnectingClient> all = List.of(exact, wide, once, often);
      all.forEach(server::closing);
      List.of(exact, wide).forEach(ReconnectingClient::start);
      await().until(() -> exact.isSubscribed() && wide.isSubscribed());
      server.later(Duration.ofMillis(1));
      List.of(once, often).forEach(ReconnectingClient::start);

      for (int round = Integer.getInteger("escrowmq.rounds", 12); round > 0; round--) {
        int goal = once.acknowledged() + random.nextInt(40);
        server.later(Duration.ofSeconds(random.nextInt(2)));
        await().until(() -> once.acknowledged() >= goal || !once.faults().isEmpty());
        if (random.nextInt(3) == 0) {
          all.get(random.nextInt(all.size())).dropConnection();
        } else {
          server.crash();
          at.set(server.address());
          all.forEach(ReconnectingClient::dropConnection);
        }
      }

      List<Integer> ofOnce = IntStream.range(0, once.finish()).boxed().toList();
      List<Integer> ofOften = IntStream.range(0, often.finish()).boxed().toList();
      for (SequenceSubscriber sequenceSubscriber : List.of(exact, wide)) {
        await()
            .until(() ->
                sequenceSubscriber.has("m/once", ofOnce.getLast())
                    && sequenceSubscriber.has("m/often", ofOften.getLast()));
        assertThat(sequenceSubscriber.numbers("m/once").stream().distinct()).isEqualTo(ofOnce);
        assertThat(sequenceSubscriber.numbers("m/often").stream().distinct()).isEqualTo(ofOften);
      }
      assertThat(exact.numbers("m/once")).isEqualTo(ofOnce);
      assertThat(all).flatMap(ReconnectingClient::faults).isEmpty();
    }
  }
}
