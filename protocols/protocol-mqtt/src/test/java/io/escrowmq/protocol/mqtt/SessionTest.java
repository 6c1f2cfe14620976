package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.dev.mqtt.Device;
import io.escrowmq.dev.mqtt.Frame;
import io.escrowmq.dev.mqtt.Greeting;
import io.escrowmq.dev.mqtt.Wire;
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
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What outlives a connection. */
final class SessionTest extends WithServer {

  @ParameterizedTest
  @ValueSource(ints = {4, 5})
  void whatCameMeanwhileWaitsUnlessItsQosIsZero(int level) {
    String name = "away" + level;
    Greeting greeting = new Greeting(level, name).durable();
    Device first = server.greet(greeting);
    assertThat(first.welcome().resumed()).isFalse();
    first.subscribe(name + "/+", 2);
    first.disconnect();
    Device publisher = server.device();
    publisher.publish(name + "/a", "1");
    publisher.send(publisher.message(0, 0, name + "/a", "not kept"));
    publisher.publish(name + "/a/b", "not wanted");
    publisher.publishOnce(name + "/b", "2");

    Device second = server.greet(greeting);

    assertThat(second.welcome().resumed()).isTrue();
    assertThat(take(second, 2)).containsExactly("1", "2");
  }

  @Test
  void aCleanStartEndsWhatWasThere() {
    Device first = server.connect(Greeting.of("clean").durable());
    first.subscribe("clean/old", 1);
    first.send(first.message(4, 1, "clean/in", "of the first")).expect(Frame.PUBREC);
    first.disconnect();
    server.device().publish("clean/old", "x");

    Device second = server.greet(Greeting.of("clean").with(SESSION_EXPIRY, 60L));

    assertThat(second.welcome().resumed()).isFalse();
    second.subscribe("clean/in", 0);
    second.send(second.message(4, 1, "clean/in", "of the second")).expect(Frame.PUBREC);
    assertThat(second.take().text()).isEqualTo("of the second");
  }

  @Test
  void whatWasNotFinishedComesAgainInItsOrderWithItsIds() {
    Device first = server.connect(Greeting.of("again").durable());
    first.subscribe("again", 2);
    Device publisher = server.device();
    publisher.publish("again", "acknowledged");
    publisher.publishOnce("again", "received");
    publisher.publishOnce("again", "refused");
    publisher.publish("again", "one");
    publisher.publishOnce("again", "two");
    List<Integer> ids = Stream.generate(() -> first.next().id()).limit(5).toList();
    first.say(Frame.PUBACK, ids.get(0)).send(Wire.packet(0x50, ids.get(2).shortValue(), 0x80));
    assertThat(first.say(Frame.PUBREC, ids.get(1)).expect(Frame.PUBREL).flags()).isEqualTo(2);
    first.hangUp();
    publisher.publish("again", "new");

    Device second = server.connect(Greeting.of("again").durable());

    assertThat(Stream.generate(second::next).limit(3).toList())
        .extracting(Frame::type, Frame::id, Frame::dup, Frame::text)
        .containsExactly(
            tuple(Frame.PUBREL, ids.get(1), false, ""),
            tuple(Frame.PUBLISH, ids.get(3), true, "one"),
            tuple(Frame.PUBLISH, ids.get(4), true, "two"));
    assertThat(second.next()).extracting(Frame::dup, Frame::text).containsExactly(false, "new");
  }

  @Test
  void aSecondConnectionTakesTheSessionOver() {
    Device first = server.connect(Greeting.of("twice").durable());
    first.subscribe("twice", 1);
    server.device().publish("twice", "unacknowledged");
    int id = first.next().id();

    Device second = server.greet(Greeting.of("twice").durable());

    assertThat(second.welcome().resumed()).isTrue();
    assertEnds(first, 0x8E);
    assertThat(second.take().id()).isEqualTo(id);
    assertThat(server.desk().troubles()).noneMatch(it -> it.subject().equals("twice"));
    server.connect(Greeting.of("twice"));
    server.connect(Greeting.of("twice"));
    assertThat(server.desk().troubles())
        .extracting(DeviceTrouble::kind, DeviceTrouble::subject, DeviceTrouble::count)
        .contains(tuple(DeviceTrouble.Kind.CLIENT_ID_SHARED, "twice", 3L));
    assertThat(server.figure("shared-client-ids")).isEqualTo(1);
    assertThat(server.figure("topics-elsewhere")).isZero();
  }

  @Test
  void sessionsAndMessagesExpire() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      Device brief = own.connect(Greeting.of("brief").durable());
      brief.send(brief.message(4, 1, "other", "never released")).expect(Frame.PUBREC);
      brief.disconnect(0, Wire.counted(SESSION_EXPIRY, 500L));
      Device lasting =
          own.greet(Greeting.of("lasting").resuming().with(SESSION_EXPIRY, 0xFFFFFFFFL));
      assertThat(lasting.welcome().property(SESSION_EXPIRY))
          .containsExactly(Duration.ofDays(3).toSeconds());
      lasting.subscribe("news", 1);
      lasting.disconnect();
      own.device().publish("news", "stale", EXPIRY, 500L);
      own.device().publish("news", "fresh", EXPIRY, 5000L);

      own.later(Duration.ofSeconds(1000));

      await().until(() -> own.rows("device-sessions") == 1 && own.rows("device-received") == 0);
      assertThat(own.greet(Greeting.of("brief").durable()).welcome().resumed()).isFalse();
      Frame message = own.connect(Greeting.of("lasting").durable()).take();
      assertThat(message.text()).isEqualTo("fresh");
      assertThat((Long) message.property(EXPIRY).getFirst()).isBetween(3800L, 4000L);
    }
  }

  @Test
  void aMessageThatIsUnderWayDoesNotExpire() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      Device first = own.connect(Greeting.of("slow").durable());
      first.subscribe("news", 2);
      Device publisher = own.device();
      publisher.send(publisher.message(4, 1, "news", "begun", EXPIRY, 500L));
      int id = first.next().id();
      first.hangUp();
      own.later(Duration.ofSeconds(1000));

      assertThat(own.connect(Greeting.of("slow").durable()).take().id()).isEqualTo(id);
      assertThat(publisher.say(Frame.PUBREL, publisher.expect(Frame.PUBREC).id()).next().type())
          .isEqualTo(Frame.PUBCOMP);
    }
  }

  @Test
  void aSessionBehindTheRetentionGoesOnAndIsReported() {
    Device first = server.connect(Greeting.of("missing").durable());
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

    assertThat(server.connect(Greeting.of("missing").durable()).take().text()).isEqualTo("3");
    assertThat(server.desk().troubles())
        .extracting(DeviceTrouble::kind, DeviceTrouble::subject, DeviceTrouble::count)
        .contains(tuple(DeviceTrouble.Kind.MESSAGES_MISSED, "missing", 2L));
  }

  @Test
  void manyThatReturnTogetherGetEachItsOwnInOrder() throws Exception {
    try (MqttFixture own = new MqttFixture(MqttFixture.queues(2), Map.of(), Optional.empty())) {
      List<Greeting> greetings =
          IntStream.range(0, 30)
              .mapToObj(i -> Greeting.of("" + i).durable().with(RECEIVE_MAXIMUM, (short) (1 + i)))
              .toList();
      for (int i = 0; i < 30; i++) {
        Device device = own.connect(greetings.get(i));
        device.subscribe("fleet/" + i, 1);
        device.disconnect();
      }
      Device publisher = own.device();
      IntStream.range(0, 3000).forEach(n -> publisher.publish("fleet/" + n % 30, "" + n / 30));

      List<Device> back = greetings.stream().map(own::connect).toList();

      List<String> expected = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
      back.reversed().forEach(device -> assertThat(take(device, 100)).isEqualTo(expected));
    }
  }

  @Test
  void aUserHasSoManySessions() throws Exception {
    try (MqttFixture own = MqttFixture.with(Map.of("max-sessions-per-user", "1"))) {
      own.connect(Greeting.of("one").durable()).disconnect();

      assertThat(own.greet(Greeting.of("two").durable()).next().code()).isEqualTo(0x97);
      assertThat(own.greet(Greeting.of("two")).next().code()).isZero();
      assertThat(own.greet(Greeting.of("one").durable()).next().code()).isZero();
    }
  }

  @Test
  void nothingIsPromisedWhileRowsCannotBeWritten() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      Device device = own.connect(Greeting.of("patient").durable());
      own.trouble = new BrokerException(ErrorCode.STORE_UNAVAILABLE, "the store is away", "Wait.");
      device.send(Wire.packet(0x82, (short) 1, 0, "patient", 1));
      await().until(() -> own.desk().find("", "patient").orElseThrow().filters().size() == 1);
      // This is answered in a later turn of the hub: the write has failed before a CONNECT comes.
      assertThat(own.desk().find("", "patient")).isPresent();

      await().until(() -> own.greet(Greeting.of("").durable()).next().code() == 0x88);
      own.trouble = null;

      assertThat(device.expect(Frame.SUBACK).code()).isEqualTo(1);
    }
  }

  @Test
  void operatorsListAndEndSessions() {
    Device watcher = server.subscriber("listed", 1);
    Device connected =
        server.connect(Greeting.of("listed-1").durable().will("listed", "ended", false));
    server.connect(Greeting.of("listed-2").durable()).disconnect();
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
        Device device = own.connect(Greeting.of(id).resuming().with(SESSION_EXPIRY, 5_000L));
        device.subscribe("news", 1);
        device.disconnect();
        await().until(() -> !own.desk().find("", id).orElseThrow().connected());
      }
      own.device().publish("news", "acknowledged");

      own.restartAhead(Duration.ofDays(10));
      assertThat(own.connect(Greeting.of("returns").durable()).take().text())
          .isEqualTo("acknowledged");
      own.later(Duration.ofSeconds(5_000));
      await().until(() -> own.desk().find("", "stays-away").isEmpty());
    }
  }

  @Test
  void aFullDiskKeepsWhatASessionNeedsAndWhatDevicesReadIsNotToldAsUnread() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      QueueId plant = new QueueId("plant", 0);
      QueueId live = new QueueId("live", 0);
      own.device().publish("plant", "before");
      Device away = own.connect(Greeting.of("away").durable());
      away.subscribe("#", 1);
      away.disconnect();
      await().until(() -> !own.desk().find("", "away").orElseThrow().connected());
      own.device().publish("plant", "missed");
      Device present = own.subscriber("live", 0);
      own.device().publish("live", "seen");
      assertThat(present.take().text()).isEqualTo("seen");
      own.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 16));
      own.broker.offsets().commit("g", plant, 2);
      QueueReaders readers = (QueueReaders) own.broker.operations().retention();

      assertThat(readers.readUntil(Set.of(plant))).containsEntry(plant, 1L);
      QueueId letters = new QueueId("%DLQ%g", 0);
      own.broker.topics().createOrUpdate(TopicConfig.of(letters.topic(), 1));
      readers.forgotten(Map.of(live, new QueueBounds(0, 1), letters, new QueueBounds(0, 1)));
      assertThat(own.broker.operations().retention().deleted())
          .map(RetentionReport.Unread::topic)
          .containsExactly(letters.topic());
    }
  }
}
