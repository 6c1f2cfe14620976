package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The last message of a path, for subscribers that come later. */
final class RetainedTest extends WithServer {

  @Test
  void onlyTheLastRetainedOneGreets() {
    MqttTestClient publisher = server.device();
    publisher.retain("last/a", "old");
    publisher.retain("last/a", "new", USER, "n", "v");
    publisher.publish("last/a", "not retained");
    publisher.retain("last/b", "deleted");
    publisher.retain("last/b", "");

    MqttTestClient mqttTestClient = server.subscriber("last/#", 2);
    ServerPacket greeting = mqttTestClient.take();
    publisher.publish("last/b", "live");

    assertThat(List.of(greeting.text(), greeting.retain(), greeting.qos()))
        .containsExactly("new", true, 1);
    assertThat(greeting.property(USER)).containsExactly("n=v");
    assertThat(mqttTestClient.take().text()).isEqualTo("live");
  }

  @Test
  void liveMessagesSayThatTheyAreRetainedOnlyOnRequest() {
    MqttTestClient plain = server.subscriber("flag", 0x21);
    MqttTestClient asking = server.subscriber("flag", 0x29);

    server.device().retain("flag", "x");
    server.device().retain("flag", "");

    assertThat(plain.take().retain()).isFalse();
    assertThat(asking.take().retain()).isTrue();
    assertThat(plain.take().text()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"0x00,2", "0x10,1", "0x20,0"})
  void aSubscriptionSaysWhenItIsGreeted(int handling, int greetings) {
    String path = "handling/" + handling;
    MqttTestClient publisher = server.device();
    publisher.retain(path, "greeting");
    MqttTestClient mqttTestClient = server.device();

    for (int round = 0; round < 2; round++) {
      mqttTestClient.subscribe(path, handling | 1);
      if (round < greetings) {
        assertThat(mqttTestClient.take().text()).isEqualTo("greeting");
      }
      publisher.publish(path, "live");
      assertThat(mqttTestClient.take().text()).isEqualTo("live");
    }
  }

  @Test
  void manyComeAtTheClientsPaceAlsoAcrossConnections() {
    MqttTestClient publisher = server.device();
    List<String> texts = IntStream.range(1000, 1450).mapToObj(Integer::toString).toList();
    texts.forEach(text -> publisher.retain("pace/" + text + "/state", text));
    publisher.retain("pace/1200/other", "unwanted");
    ConnectBuilder connectBuilder =
        ConnectBuilder.of("pace").durable().with(RECEIVE_MAXIMUM, (short) 3);
    MqttTestClient first = server.connect(connectBuilder);
    first.subscribe("pace/+/state", 1);

    List<String> got = new ArrayList<>(take(first, 250));
    first.closeWithoutDisconnect();
    got.addAll(take(server.connect(connectBuilder), 200));

    assertThat(got).isEqualTo(texts);
  }

  @Test
  void oneThatIsNewerThanTheSubscriptionComesOnce() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient publisher = own.device();
      publisher.retain("newer/a", "old");
      publisher.retain("newer/b", "replaced");
      MqttTestClient mqttTestClient =
          own.connect(ConnectBuilder.of("").with(RECEIVE_MAXIMUM, (short) 1));
      mqttTestClient.subscribe("newer/#", 1);
      own.later(Duration.ofMillis(1));
      publisher.retain("newer/b", "new");
      publisher.publish("newer/c", "last");

      assertThat(take(mqttTestClient, 3)).containsExactly("old", "new", "last");
    }
  }

  @Test
  void oneMayBeAsLargeAsAnyMessageAndLeavesNoRowBehind() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      for (int size : List.of(4 << 20, 1 << 20, 300_000)) {
        String text = "0123456789".repeat(size / 10 + 1).substring(0, size);
        assertThat(own.device().retain("large", text).code()).isZero();
        assertThat(own.subscriber("large", 1).take().text().equals(text)).isTrue();
        assertThat(own.rows("device-retained-parts")).isEqualTo(size >> 20);
      }
    }
  }

  @Test
  void itFollowsTheOlderMessagesThatWaitForAReturningSession() {
    MqttTestClient publisher = server.device();
    ConnectBuilder panel = ConnectBuilder.of("panel").durable().with(RECEIVE_MAXIMUM, (short) 1);
    MqttTestClient first = server.connect(panel);
    first.subscribe("tele/lamp", 1);
    first.disconnect();
    publisher.publish("tele/lamp", "takes its only place");
    publisher.retain("tele/lamp", "Offline");
    publisher.send(publisher.message(1, 0, "tele/lamp", "Online"));
    publisher.publish("tele/other", "x");

    MqttTestClient second = server.connect(panel);
    second.subscribe("tele/lamp", 1);
    publisher.publish("tele/lamp", "later");

    assertThat(take(second, 4))
        .containsExactly("takes its only place", "Offline", "Online", "later");
  }

  @Test
  void itOutlivesItsQueueAndACrashButNotItsExpiry() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      own.device().retain("kept/a", "brief", EXPIRY, 500L);
      own.device().retain("kept/b", "lasting", EXPIRY, 5000L);
      own.storage
          .write(WriteBatch.of(new Mutation.Trim(new QueueId("kept", 0), 2)))
          .toCompletableFuture()
          .join();
      own.crash();
      own.later(Duration.ofSeconds(1000));

      ServerPacket greeting = own.subscriber("kept/#", 1).take();

      assertThat(greeting.text()).isEqualTo("lasting");
      assertThat((Long) greeting.property(EXPIRY).getFirst()).isBetween(3800L, 4000L);
    }
  }

  private static void retainOnce(MqttTestClient publisher, String path, String text) {
    publisher.send(publisher.message(5, 1, path, text)).expect(ServerPacket.PUBREC);
    publisher.sendAck(ServerPacket.PUBREL, 1).expect(ServerPacket.PUBCOMP);
  }

  @Test
  void oneThatReplacesAnUnfinishedOneComesOnce() {
    MqttTestClient publisher = server.device();
    retainOnce(publisher, "swap/a", "old");
    retainOnce(publisher, "swap/b", "unchanged");
    MqttTestClient first = server.connect(ConnectBuilder.of("swap").durable());
    first.subscribe("swap/#", 2);
    assertThat(List.of(first.next().text(), first.next().text()))
        .containsExactly("old", "unchanged");
    first.closeWithoutDisconnect();
    retainOnce(publisher, "swap/a", "new");
    publisher.publish("swap/a", "last");

    MqttTestClient second = server.connect(ConnectBuilder.of("swap").durable());

    assertThat(Stream.generate(second::next).limit(4).toList())
        .extracting(ServerPacket::type, ServerPacket::text)
        .containsExactly(
            tuple(ServerPacket.PUBREL, ""),
            tuple(ServerPacket.PUBLISH, "unchanged"),
            tuple(ServerPacket.PUBLISH, "new"),
            tuple(ServerPacket.PUBLISH, "last"));
  }

  @Test
  void oneWithQos0ThatReplacesAnUnfinishedOneComesInItsPlace() {
    MqttTestClient publisher = server.device();
    retainOnce(publisher, "trade/a", "old");
    MqttTestClient first = server.connect(ConnectBuilder.of("trade").durable());
    first.subscribe("trade/#", 1);
    assertThat(first.next().text()).isEqualTo("old");
    first.closeWithoutDisconnect();
    publisher.send(publisher.message(1, 0, "trade/a", "new"));
    publisher.publish("trade/b", "last");

    MqttTestClient second = server.connect(ConnectBuilder.of("trade").durable());

    assertThat(List.of(second.next().text(), second.next().text())).containsExactly("new", "last");
  }

  @Test
  void itPrecedesNewerMessagesWhileAnotherTopicHasABacklog() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      ConnectBuilder panel = ConnectBuilder.of("panel").durable().with(RECEIVE_MAXIMUM, (short) 1);
      MqttTestClient publisher = own.device();
      publisher.retain("lamp/state", "retained");
      MqttTestClient first = own.connect(panel);
      first.subscribe("+/state", 0x21);
      first.disconnect();
      List<String> backlog = List.of("1", "2", "3", "4", "5");
      backlog.forEach(it -> publisher.publish("door/state", it));

      MqttTestClient second = own.connect(panel);
      second.subscribe("+/state", 1);
      publisher.publish("lamp/state", "live");

      assertThat(take(second, 7)).containsExactly("1", "2", "3", "4", "5", "retained", "live");
    }
  }

  @Test
  void oneThatHasExpiredIsDeleted() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient publisher = own.device();
      IntStream.range(0, 300).forEach(it -> publisher.retain("$brief/" + it, "x", EXPIRY, 100L));
      publisher.retain("kept/later", "x", EXPIRY, 1_000L);
      publisher.retain("kept/replaced", "x", EXPIRY, 100L);
      publisher.retain("kept/replaced", "for ever");

      own.elapse(Duration.ofSeconds(200));
      await().until(() -> own.desk().listRetained("$brief/#", "", 1).messages().isEmpty());
      assertThat(own.rows("device-retained")).isGreaterThanOrEqualTo(2);
      own.elapse(Duration.ofSeconds(1_000));
      await().until(() -> own.rows("device-retained") == 1);

      assertThat(own.subscriber("kept/#", 1).take().text()).isEqualTo("for ever");
      assertThat(own.rows("device-retained-paths")).isOne();
    }
  }

  @Test
  void oneThatReplacesAnExpiredOneDuringItsDeletionStays() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient publisher = own.device();
      publisher.retain("race", "expired", EXPIRY, 100L);

      int deleted =
          own.broker
              .devices()
              .retained()
              .deleteExpired(
                  0,
                  _ -> {
                    publisher.retain("race", "new");
                    return 0;
                  });

      assertThat(deleted).isZero();
      assertThat(own.subscriber("race", 1).take().text()).isEqualTo("new");
    }
  }
}
