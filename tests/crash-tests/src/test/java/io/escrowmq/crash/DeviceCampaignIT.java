package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ReconnectingClient;
import io.escrowmq.dev.mqtt.SequencePublisher;
import io.escrowmq.dev.mqtt.SequenceSubscriber;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sessions, retained messages, wills and QoS 2 state survive kills of the server. QoS 1 loses no
 * message, and QoS 2 neither loses nor duplicates one. {@code -Descrowmq.rounds=10} sets the number
 * of kills.
 */
@Tag("campaign")
final class DeviceCampaignIT {

  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 100);
  private static final String MQTT = "--escrowmq.mqtt.port=0";

  @TempDir Path directory;

  /** The MQTT addresses. A device may connect to any of them. */
  private final List<InetSocketAddress> servers = new CopyOnWriteArrayList<>();

  @Test
  void aKillLosesAndDoublesNothing() {
    alone(1, false, "--escrowmq.storage.type=commitlog");
  }

  @Test
  void onCommitlog() {
    alone(ROUNDS, true, "--escrowmq.storage.type=commitlog");
  }

  @Test
  void onRocksDb() {
    alone(ROUNDS, true, "--escrowmq.storage.type=rocksdb");
  }

  @Test
  void onPostgres() throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      alone(
          ROUNDS,
          true,
          "--escrowmq.storage.type=jdbc",
          "--escrowmq.storage.jdbc.url=" + database.url("devices"));
    }
  }

  /** Kills the leader of the first shard, which owns the sessions. */
  @Test
  void onThreeServers() {
    try (ReplicatedServers members =
        ReplicatedServers.start(directory, ReplicatedServers.MEMBERS, MQTT)) {
      members.awaitWell();
      IntStream.range(0, ReplicatedServers.MEMBERS)
          .forEach(it -> servers.add(addressOf(members.server(it))));
      run(
          ROUNDS,
          true,
          () -> {
            int killed = members.killServerOf(0);
            servers.set(killed, addressOf(members.server(killed)));
          });
      assertThat(members.server(1).get("/api/v1/devices?clientId=away"))
          .contains("\"clientId\":\"away\"");
    }
  }

  private void alone(int rounds, boolean awaitsWill, String... storage) {
    List<String> settings = Stream.concat(Stream.of(storage), Stream.of(MQTT)).toList();
    try (ServerProcess server =
        ServerProcess.startQuickly(ServerProcess.jar(), directory.resolve("data"), settings)) {
      servers.add(addressOf(server));
      run(
          rounds,
          awaitsWill,
          () -> {
            server.kill();
            server.restart();
            servers.set(0, addressOf(server));
          });
    }
  }

  static InetSocketAddress addressOf(ServerProcess server) {
    String[] address = server.endpoint("mqtt").split(":", -1);
    return new InetSocketAddress(address[0], Integer.parseInt(address[1]));
  }

  private InetSocketAddress any() {
    return servers.get(ThreadLocalRandom.current().nextInt(servers.size()));
  }

  private static ConditionFactory await(String what) {
    return Awaitility.await(what).atMost(Duration.ofMinutes(3)).pollInterval(Duration.ofMillis(10));
  }

  private MqttTestClient connect(ConnectBuilder connectBuilder) {
    return await("a connection")
        .ignoreException(UncheckedIOException.class)
        .until(
            () -> {
              MqttTestClient mqttTestClient = MqttTestClient.connect(any(), connectBuilder);
              mqttTestClient.expectAccepted();
              return mqttTestClient;
            },
            Objects::nonNull);
  }

  /**
   * Two meters and two collectors keep running through all kills, and a third collector is offline
   * throughout.
   *
   * @param awaitsWill whether to wait the 30 s until the will of a client that does not reconnect
   *     is published
   */
  private void run(int rounds, boolean awaitsWill, Runnable kill) {
    try (SequenceSubscriber exact =
            new SequenceSubscriber(this::any, ConnectBuilder.of("exact").durable(), "meters/#", 2);
        SequenceSubscriber plain =
            new SequenceSubscriber(
                this::any, new ConnectBuilder(4, "plain").durable(), "meters/+", 1);
        SequenceSubscriber away =
            new SequenceSubscriber(
                this::any, ConnectBuilder.of("away").durable(), "meters/once", 2);
        SequencePublisher once =
            new SequencePublisher(
                this::any, new ConnectBuilder(4, "once").durable(), "meters/once", 2);
        SequencePublisher often =
            new SequencePublisher(
                this::any, ConnectBuilder.of("often").durable(), "meters/often", 1);
        MqttTestClient absent = connect(ConnectBuilder.of("away").resuming().with(0x11, 86_400L));
        MqttTestClient vanishing =
            connect(ConnectBuilder.of("vanishing").will("wills/vanishing", "gone", true))) {
      assertThat(absent.subscribe("meters/once", 0x22).code()).isEqualTo(2);
      absent.disconnect();
      vanishing.retain("state/before", "kept");
      List.of(exact, plain).forEach(ReconnectingClient::start);
      await("subscriptions").until(() -> exact.isSubscribed() && plain.isSubscribed());
      List.of(once, often).forEach(ReconnectingClient::start);
      for (int round = 0; round < rounds; round++) {
        int before = 50 + ThreadLocalRandom.current().nextInt(300);
        int goal = once.acknowledged() + before;
        // The clients run at full speed at the kill, and then slow down to leave CPU time for the
        // restart.
        once.throttleAfter(before + 300);
        often.throttleAfter(3 * (before + 300));
        await("messages in round " + round)
            .until(() -> once.acknowledged() >= goal || !once.faults().isEmpty());
        kill.run();
      }
      List<Integer> ofOnce = IntStream.range(0, once.finish()).boxed().toList();
      List<Integer> ofOften = IntStream.range(0, often.finish()).boxed().toList();
      away.resume();
      for (SequenceSubscriber sequenceSubscriber : List.of(exact, plain, away)) {
        assertHas(sequenceSubscriber, "meters/once", ofOnce);
      }
      assertHas(exact, "meters/often", ofOften);
      assertHas(plain, "meters/often", ofOften);
      assertThat(List.of(exact.numbers("meters/once").size(), away.numbers("meters/once").size()))
          .containsOnly(ofOnce.size());
      assertThat(List.of(exact, plain, away, once, often))
          .flatMap(ReconnectingClient::faults)
          .isEmpty();
      assertRetained(ofOnce.getLast(), awaitsWill);
      System.out.println(
          rounds
              + " kills, "
              + ofOnce.size()
              + " messages with QoS 2 and "
              + ofOften.size()
              + " with QoS 1");
    }
  }

  private static void assertHas(
      SequenceSubscriber sequenceSubscriber, String path, List<Integer> all) {
    await("the last message to " + path)
        .pollInterval(Duration.ofMillis(100))
        .until(() ->
            sequenceSubscriber.has(path, all.getLast()) || !sequenceSubscriber.faults().isEmpty());
    assertThat(sequenceSubscriber.faults()).isEmpty();
    assertThat(sequenceSubscriber.numbers(path).stream().distinct().toList()).isEqualTo(all);
  }

  private void assertRetained(int last, boolean awaitsWill) {
    Map<String, String> expected =
        new HashMap<>(Map.of("meters/once", Integer.toString(last), "state/before", "kept"));
    if (awaitsWill) {
      expected.put("wills/vanishing", "gone");
    }
    expected.forEach((path, text) -> {
      try (MqttTestClient mqttTestClient = connect(ConnectBuilder.of(""))) {
        assertThat(mqttTestClient.subscribe(path, 1).code()).as(path).isOne();
        assertThat(mqttTestClient.take().text()).as(path).isEqualTo(text);
      }
    });
  }
}
