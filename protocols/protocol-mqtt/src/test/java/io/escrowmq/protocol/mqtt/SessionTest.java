package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.devices.DeviceSession;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.WriteBatch;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Persistent sessions, which outlive their connections. */
final class SessionTest extends WithServer {

  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void whatCameMeanwhileWaitsUnlessItsQosIsZero(int level) {
    String name = "away" + level;
    ConnectBuilder connectBuilder = new ConnectBuilder(level, name).durable();
    MqttTestClient first = server.greet(connectBuilder);
    assertThat(first.expectAccepted().sessionPresent()).isFalse();
    first.subscribe(name + "/+", 2);
    first.disconnect();
    MqttTestClient publisher = server.device();
    publisher.publish(name + "/a", "1");
    publisher.send(publisher.message(0, 0, name + "/a", "not kept"));
    publisher.publish(name + "/a/b", "not wanted");
    publisher.publishQos2(name + "/b", "2");

    MqttTestClient second = server.greet(connectBuilder);

    assertThat(second.expectAccepted().sessionPresent()).isTrue();
    assertThat(take(second, 2)).containsExactly("1", "2");
  }

  /** A store that has lost a PUBREL is in the same state as one that never received it. */
  @Test
  void aRestoredPacketIdSuppressesOnlyItsOwnMessage() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      ConnectBuilder connect = ConnectBuilder.of("meter").durable();
      MqttTestClient first = own.connect(connect);
      first.send(first.message(4, 1, "readings", "old")).expect(ServerPacket.PUBREC);
      own.restart();

      MqttTestClient second = own.connect(connect);
      for (String text : List.of("old", "new", "new")) {
        second.send(second.message(4, 1, "readings", text)).expect(ServerPacket.PUBREC);
      }
      second.sendAck(ServerPacket.PUBREL, 1).expect(ServerPacket.PUBCOMP);
      second.send(second.message(4, 1, "readings", "next")).expect(ServerPacket.PUBREC);

      assertThat(own.stored("readings"))
          .map(it -> StandardCharsets.UTF_8.decode(it.body().duplicate()).toString())
          .containsExactly("old", "new", "next");
    }
  }

  @Test
  void aCleanStartEndsWhatWasThere() {
    MqttTestClient first = server.connect(ConnectBuilder.of("clean").durable());
    first.subscribe("clean/old", 1);
    first.send(first.message(4, 1, "clean/in", "of the first")).expect(ServerPacket.PUBREC);
    first.disconnect();
    server.device().publish("clean/old", "x");

    MqttTestClient second = server.greet(ConnectBuilder.of("clean").with(SESSION_EXPIRY, 60L));

    assertThat(second.expectAccepted().sessionPresent()).isFalse();
    second.subscribe("clean/in", 0);
    second.send(second.message(4, 1, "clean/in", "of the second")).expect(ServerPacket.PUBREC);
    assertThat(second.take().text()).isEqualTo("of the second");
  }

  @Test
  void whatWasNotFinishedComesAgainInItsOrderWithItsIds() {
    MqttTestClient first = server.connect(ConnectBuilder.of("again").durable());
    first.subscribe("again", 2);
    MqttTestClient publisher = server.device();
    publisher.publish("again", "acknowledged");
    publisher.publishQos2("again", "received");
    publisher.publishQos2("again", "refused");
    publisher.publish("again", "one");
    publisher.publishQos2("again", "two");
    List<Integer> ids = Stream.generate(() -> first.next().id()).limit(5).toList();
    first
        .sendAck(ServerPacket.PUBACK, ids.get(0))
        .send(PacketBytes.packet(0x50, ids.get(2).shortValue(), 0x80));
    assertThat(first.sendAck(ServerPacket.PUBREC, ids.get(1)).expect(ServerPacket.PUBREL).flags())
        .isEqualTo(2);
    first.closeWithoutDisconnect();
    publisher.publish("again", "new");

    MqttTestClient second = server.connect(ConnectBuilder.of("again").durable());

    assertThat(Stream.generate(second::next).limit(3).toList())
        .extracting(ServerPacket::type, ServerPacket::id, ServerPacket::dup, ServerPacket::text)
        .containsExactly(
            tuple(ServerPacket.PUBREL, ids.get(1), false, ""),
            tuple(ServerPacket.PUBLISH, ids.get(3), true, "one"),
            tuple(ServerPacket.PUBLISH, ids.get(4), true, "two"));
    assertThat(second.next())
        .extracting(ServerPacket::dup, ServerPacket::text)
        .containsExactly(false, "new");
  }

  @Test
  void aSecondConnectionTakesTheSessionOver() {
    MqttTestClient first = server.connect(ConnectBuilder.of("twice").durable());
    first.subscribe("twice", 1);
    server.device().publish("twice", "unacknowledged");
    int id = first.next().id();

    MqttTestClient second = server.greet(ConnectBuilder.of("twice").durable());

    assertThat(second.expectAccepted().sessionPresent()).isTrue();
    assertEnds(first, 0x8E);
    assertThat(second.take().id()).isEqualTo(id);
    assertThat(server.desk().troubles()).noneMatch(it -> it.subject().equals("twice"));
    server.connect(ConnectBuilder.of("twice"));
    server.connect(ConnectBuilder.of("twice"));
    assertThat(server.desk().troubles())
        .extracting(DeviceTrouble::kind, DeviceTrouble::subject, DeviceTrouble::count)
        .contains(tuple(DeviceTrouble.Kind.CLIENT_ID_SHARED, "twice", 3L));
    assertThat(server.figure("shared-client-ids")).isEqualTo(1);
    assertThat(server.figure("topics-elsewhere")).isZero();
  }

  @Test
  void sessionsAndMessagesExpire() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient brief = own.connect(ConnectBuilder.of("brief").durable());
      brief.send(brief.message(4, 1, "other", "never released")).expect(ServerPacket.PUBREC);
      brief.disconnect(0, PacketBytes.lengthPrefixed(SESSION_EXPIRY, 500L));
      MqttTestClient lasting =
          own.greet(ConnectBuilder.of("lasting").resuming().with(SESSION_EXPIRY, 0xFFFFFFFFL));
      assertThat(lasting.expectAccepted().property(SESSION_EXPIRY))
          .containsExactly(Duration.ofDays(3).toSeconds());
      lasting.subscribe("news", 1);
      lasting.disconnect();
      own.device().publish("news", "stale", EXPIRY, 500L);
      own.device().publish("news", "fresh", EXPIRY, 5000L);

      own.later(Duration.ofSeconds(1000));

      await().until(() -> own.rows("device-sessions") == 1 && own.rows("device-received") == 0);
      assertThat(own.greet(ConnectBuilder.of("brief").durable()).expectAccepted().sessionPresent())
          .isFalse();
      ServerPacket message = own.connect(ConnectBuilder.of("lasting").durable()).take();
      assertThat(message.text()).isEqualTo("fresh");
      assertThat((Long) message.property(EXPIRY).getFirst()).isBetween(3800L, 4000L);
    }
  }

  @Test
  void aMessageThatIsUnderWayDoesNotExpire() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient first = own.connect(ConnectBuilder.of("slow").durable());
      first.subscribe("news", 2);
      MqttTestClient publisher = own.device();
      publisher.send(publisher.message(4, 1, "news", "begun", EXPIRY, 500L));
      int id = first.next().id();
      first.closeWithoutDisconnect();
      own.later(Duration.ofSeconds(1000));

      assertThat(own.connect(ConnectBuilder.of("slow").durable()).take().id()).isEqualTo(id);
      assertThat(
              publisher
                  .sendAck(ServerPacket.PUBREL, publisher.expect(ServerPacket.PUBREC).id())
                  .next()
                  .type())
          .isEqualTo(ServerPacket.PUBCOMP);
    }
  }

  @Test
  void aSessionBehindTheRetentionGoesOnAndIsReported() {
    MqttTestClient first = server.connect(ConnectBuilder.of("missing").durable());
    first.subscribe("missing", 1);
    first.disconnect();
    List.of("1", "2", "3").forEach(text -> server.device().publish("missing", text));
    assertThat(server.desk().find("", "missing").orElseThrow())
        .extracting(DeviceSession::connected, DeviceSession::behind, DeviceSession::filters)
        .containsExactly(false, 3L, List.of(new DeviceSession.Filter("missing", 1)));
    server
        .storage
        .write(WriteBatch.of(new Mutation.Trim(new QueueId("missing", 0), 2)))
        .toCompletableFuture()
        .join();

    assertThat(server.connect(ConnectBuilder.of("missing").durable()).take().text()).isEqualTo("3");
    assertThat(server.desk().troubles())
        .extracting(DeviceTrouble::kind, DeviceTrouble::subject, DeviceTrouble::count)
        .contains(tuple(DeviceTrouble.Kind.MESSAGES_MISSED, "missing", 2L));
  }

  @Test
  void manyThatReturnTogetherGetEachItsOwnInOrder() throws Exception {
    try (MqttFixture own = new MqttFixture(MqttFixture.queues(2), Map.of(), Optional.empty())) {
      List<ConnectBuilder> connectBuilders =
          IntStream.range(0, 30)
              .mapToObj(
                  i -> ConnectBuilder.of("" + i).durable().with(RECEIVE_MAXIMUM, (short) (1 + i)))
              .toList();
      for (int i = 0; i < 30; i++) {
        MqttTestClient mqttTestClient = own.connect(connectBuilders.get(i));
        mqttTestClient.subscribe("fleet/" + i, 1);
        mqttTestClient.disconnect();
      }
      MqttTestClient publisher = own.device();
      IntStream.range(0, 3000).forEach(n -> publisher.publish("fleet/" + n % 30, "" + n / 30));

      List<MqttTestClient> back = connectBuilders.stream().map(own::connect).toList();

      List<String> expected = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
      back.reversed()
          .forEach(mqttTestClient -> assertThat(take(mqttTestClient, 100)).isEqualTo(expected));
    }
  }

  @Test
  void aUserHasSoManySessions() throws Exception {
    try (MqttFixture own = MqttFixture.with(Map.of("max-sessions-per-user", "1"))) {
      own.connect(ConnectBuilder.of("one").durable()).disconnect();

      assertThat(own.greet(ConnectBuilder.of("two").durable()).next().code()).isEqualTo(0x97);
      assertThat(own.greet(ConnectBuilder.of("two")).next().code()).isZero();
      assertThat(own.greet(ConnectBuilder.of("one").durable()).next().code()).isZero();
    }
  }

  @Test
  void nothingIsPromisedWhileRowsCannotBeWritten() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient mqttTestClient = own.connect(ConnectBuilder.of("patient").durable());
      own.trouble = new BrokerException(ErrorCode.STORE_UNAVAILABLE, "the store is away", "Wait.");
      mqttTestClient.send(PacketBytes.packet(0x82, (short) 1, 0, "patient", 1));
      await().until(() -> own.desk().find("", "patient").orElseThrow().filters().size() == 1);
      // This is answered in a later turn of the hub: the write has failed before a CONNECT comes.
      assertThat(own.desk().find("", "patient")).isPresent();

      await().until(() -> own.greet(ConnectBuilder.of("").durable()).next().code() == 0x88);
      own.trouble = null;

      assertThat(mqttTestClient.expect(ServerPacket.SUBACK).code()).isEqualTo(1);
    }
  }

  @Test
  void operatorsListAndEndSessions() {
    MqttTestClient watcher = server.subscriber("listed", 1);
    MqttTestClient connected =
        server.connect(ConnectBuilder.of("listed-1").durable().will("listed", "ended", false));
    server.connect(ConnectBuilder.of("listed-2").durable()).disconnect();
    DeviceDesk desk = server.desk();

    DeviceDesk.Page first =
        desk.list(new DeviceDesk.Query("listed-", Optional.empty(), 1, Optional.empty()));
    DeviceDesk.Page second =
        desk.list(new DeviceDesk.Query("listed-", Optional.empty(), 1, first.cursor()));

    assertThat(first.sessions())
        .extracting(DeviceSession::clientId, DeviceSession::connected)
        .containsExactly(tuple("listed-1", true));
    assertThat(second.sessions())
        .extracting(DeviceSession::clientId, DeviceSession::connected)
        .containsExactly(tuple("listed-2", false));
    assertThat(second.cursor()).isEmpty();
    assertThat(
            List.of(desk.end("", "listed-1"), desk.end("", "listed-2"), desk.end("", "listed-2")))
        .containsExactly(true, true, false);
    assertEnds(connected, 0x98);
    assertThat(watcher.take().text()).isEqualTo("ended");
    assertThat(server.rows("audit")).isEqualTo(2);
  }

  @Test
  void aClockThatIsAheadAtTheStartEndsNoSessionAndTimeThatPassesDoes() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      for (String id : List.of("returns", "stays-away")) {
        MqttTestClient mqttTestClient =
            own.connect(ConnectBuilder.of(id).resuming().with(SESSION_EXPIRY, 5_000L));
        mqttTestClient.subscribe("news", 1);
        mqttTestClient.disconnect();
        await().until(() -> !own.desk().find("", id).orElseThrow().connected());
      }
      own.device().publish("news", "acknowledged");

      own.restartAhead(Duration.ofDays(10));
      assertThat(own.connect(ConnectBuilder.of("returns").durable()).take().text())
          .isEqualTo("acknowledged");
      own.later(Duration.ofSeconds(5_000));
      await().until(() -> own.desk().find("", "stays-away").isEmpty());
    }
  }

  @Test
  void retentionKeepsWhatASessionNeedsAndWhatDevicesReadIsNotToldAsUnread() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      QueueId plant = new QueueId("plant", 0);
      QueueId live = new QueueId("live", 0);
      own.device().publish("plant", "before");
      MqttTestClient away =
          own.connect(ConnectBuilder.of("away").resuming().with(SESSION_EXPIRY, 250_000L));
      away.subscribe("#", 1);
      away.disconnect();
      await().until(() -> !own.desk().find("", "away").orElseThrow().connected());
      own.device().publish("plant", "missed");
      MqttTestClient present = own.subscriber("live", 0);
      own.device().publish("live", "seen");
      assertThat(present.take().text()).isEqualTo("seen");
      own.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 16));
      own.broker.offsets().commit("g", plant, 2);
      QueueReaders readers = (QueueReaders) own.broker.operations().retention();

      own.elapse(Duration.ofDays(2));
      own.connect(ConnectBuilder.of("away").resuming().with(SESSION_EXPIRY, 250_000L)).disconnect();
      await().until(() -> !own.desk().find("", "away").orElseThrow().connected());
      own.elapse(Duration.ofDays(2));
      own.storage.maintenance().retain();
      assertThat(own.storage.log().bounds(plant).size()).as("in the engine").isZero();
      assertThat(own.broker.offsets().bounds(plant)).isEqualTo(new QueueBounds(1, 2));
      assertThat(own.broker.topics().changes().previewDeletion("plant").loss().unread()).isOne();
      QueueId letters = new QueueId("%DLQ%g", 0);
      own.broker.topics().createOrUpdate(TopicConfig.of(letters.topic(), 1));
      readers.forgotten(Map.of(live, new QueueBounds(0, 1), letters, new QueueBounds(0, 1)));
      assertThat(own.broker.operations().retention().deleted())
          .map(RetentionReport.Unread::topic)
          .containsExactly(letters.topic());
    }
  }
}
