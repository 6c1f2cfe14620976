package io.escrowmq.protocol.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.Device;
import io.escrowmq.dev.mqtt.Frame;
import io.escrowmq.dev.mqtt.Greeting;
import io.escrowmq.dev.mqtt.Wire;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** From a publisher into the store, and to subscribers that are there. */
final class PublishIT extends WithServer {

  @Test
  void aMessageIsAnOrdinaryOneForOtherProtocols() {
    server.device().publish("plant.a/7/temp", "21.5", USER, "unit", "C", USER, "mq-keys", "k1 k2");

    PlainMessage stored = PlainMessage.of(server.stored("plant%2Ea").getFirst());
    assertThat(stored)
        .isEqualTo(
            PlainMessage.of("plant%2Ea", "21.5".getBytes(UTF_8))
                .withTag("7/temp")
                .withKeys(List.of("k1", "k2"))
                .withProperties(Map.of("unit", "C")));
  }

  @Test
  void messagesOfOtherProtocolsComeByTheirTag() {
    Device device = server.subscriber("valve/+/set", 2);

    server.send(PlainMessage.of("valve", new byte[1]).withTag("7/get"));
    server.send(
        PlainMessage.of("valve", "open".getBytes(UTF_8))
            .withTag("a+b/set")
            .withKeys(List.of("k"))
            .withProperties(Map.of("by", "ann")));

    Frame message = device.take();
    assertThat(List.of(message.path(), message.text(), message.qos()))
        .containsExactly("valve/a%2Bb/set", "open", 2);
    assertThat(message.property(USER)).containsExactly("by=ann", "mq-keys=k");
  }

  @ParameterizedTest
  @CsvSource({"0,0", "0,1", "0,2", "1,0", "1,1", "1,2", "2,0", "2,1", "2,2"})
  void theLowerQosCounts(int sent, int wanted) {
    String path = "lower/" + sent + wanted;
    Device subscriber = server.subscriber(path, wanted);
    Device publisher = server.device();

    publisher.send(publisher.message(sent << 1 | (sent > 0 ? 8 : 0), 77, path, "x"));

    if (sent > 0) {
      Frame answer = publisher.expect(sent == 1 ? Frame.PUBACK : Frame.PUBREC);
      assertThat(List.of(answer.id(), answer.code())).containsExactly(77, 0);
    }
    Frame message = subscriber.take();
    assertThat(message.qos()).isEqualTo(Math.min(sent, wanted));
    assertThat(message.dup()).isFalse();
    assertThat(message.id() > 0).isEqualTo(message.qos() > 0);
  }

  @Test
  void propertiesArriveAsTheyWereSent() {
    Device subscriber = server.subscriber("described/#", 1);
    Device old = server.connect(new Greeting(4, "described"));
    old.subscribe("described/#", 1);

    server
        .device()
        .publish(
            "described/\uFEFF/",
            "ü",
            1,
            1,
            3,
            "text/plain",
            8,
            "answers/7",
            9,
            "question-1",
            USER,
            "z",
            "1",
            USER,
            "KEYS",
            "2",
            USER,
            "z",
            "3",
            USER,
            "",
            "");

    Frame message = subscriber.take();
    assertThat(message.path()).isEqualTo("described/\uFEFF/");
    assertThat(Stream.of(1, 3, 8, 9).map(id -> message.property(id).getFirst()))
        .containsExactly(1L, "text/plain", "answers/7", "question-1");
    assertThat(message.property(USER)).containsExactly("z=1", "KEYS=2", "z=3", "=");
    assertThat(old.take().text()).isEqualTo("ü");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void qos2IsStoredOnceUntilItsIdIsReleased(boolean durable) {
    String path = "once-" + durable;
    Device device = server.connect(durable ? Greeting.of(path).durable() : Greeting.of(path));

    for (int flags : List.of(4, 12, 12)) {
      assertThat(device.send(device.message(flags, 5, path, "first")).expect(Frame.PUBREC).code())
          .isZero();
    }
    assertThat(server.stored(path)).hasSize(1);
    assertThat(device.say(Frame.PUBREL, 5).expect(Frame.PUBCOMP).id()).isEqualTo(5);
    device.send(device.message(4, 5, path, "second")).expect(Frame.PUBREC);

    assertThat(server.stored(path)).hasSize(2);
  }

  @Test
  void anIdIsFreeAfterItsAcknowledgement() {
    Device device = server.device();
    for (int flags : List.of(2, 10)) {
      device.send(device.message(flags, 9, "reused", "x")).expect(Frame.PUBACK);
    }
    assertThat(server.stored("reused")).hasSize(2);
  }

  @Test
  void manyAtOnceAreAnsweredAndDeliveredInTheirOrder() {
    Device subscriber = server.subscriber("many", 1);
    Device publisher = server.device();
    List<Integer> ids = IntStream.rangeClosed(1, 500).boxed().toList();

    publisher.send(
        ids.stream().map(id -> publisher.message(2, id, "many", id.toString())).toArray());

    assertThat(Stream.generate(() -> publisher.expect(Frame.PUBACK).id()).limit(500))
        .isEqualTo(ids);
    assertThat(take(subscriber, 500)).isEqualTo(ids.stream().map(Object::toString).toList());
  }

  @Test
  void aSubscriberGetsNoMoreThanItsWindow() {
    Device subscriber = server.connect(Greeting.of("window").with(RECEIVE_MAXIMUM, (short) 2));
    subscriber.subscribe("window", 1);
    Device witness = server.subscriber("window", 1);
    Device publisher = server.device();
    List.of("a", "b", "c").forEach(text -> publisher.publish("window", text));
    take(witness, 3);

    Frame first = subscriber.next();
    assertThat(subscriber.next().id()).isNotEqualTo(first.id());
    assertThat(subscriber.send(0xC0, 0).next().type()).isEqualTo(Frame.PINGRESP);
    assertThat(subscriber.say(Frame.PUBACK, first.id()).next().text()).isEqualTo("c");
  }

  @Test
  void aSubscriberThatReadsNothingHoldsLittleAndMissesNothing() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      Device slow = own.subscriber("slow", 0);
      Device quick = own.subscriber("slow", 0);
      Device publisher = own.device();
      String load = "x".repeat(200_000);
      for (int i = 0; i < 100; i++) {
        publisher.publish("slow", i + load);
        quick.take();
      }

      assertThat(own.figure("unsent-bytes")).isLessThan(1_000_000);
      for (int i = 0; i < 100; i++) {
        assertThat(slow.take().text().equals(i + load)).as("message %s", i).isTrue();
      }
    }
  }

  @Test
  void whatIsTooLargeForAClientIsLeftOut() {
    Device small =
        server.connect(Greeting.of("small").with(PACKET_SIZE, 40L, RECEIVE_MAXIMUM, (short) 1));
    small.subscribe("sized", 1);

    server.device().publish("sized", "x".repeat(29));
    server.device().publish("sized", "y".repeat(28));

    assertThat(small.take().text()).startsWith("y");
    assertThat(small.publish("sized/" + "/".repeat(20), "").properties()).isEmpty();
    assertThat(small.subscribe("#/x", 0).properties()).isEmpty();
    assertThat(small.send(Wire.packet(0)).expect(Frame.DISCONNECT).code()).isEqualTo(0x81);
  }

  @Test
  void anAliasLastsAsLongAsItsConnection() {
    Device subscriber = server.subscriber("alias/#", 1);
    Device publisher = server.connect(Greeting.of("alias").durable());

    publisher.publish("alias/a", "1", ALIAS, (short) 32);
    publisher.publish("", "2", ALIAS, (short) 32);
    publisher.publish("alias/b", "3", ALIAS, (short) 32);
    publisher.publish("", "4", ALIAS, (short) 32);

    List<Frame> got = Stream.generate(subscriber::take).limit(4).toList();
    assertThat(got)
        .extracting(Frame::path)
        .containsExactly("alias/a", "alias/a", "alias/b", "alias/b");
    assertThat(got).allMatch(it -> it.properties().isEmpty());
    Device next = server.connect(Greeting.of("alias").durable());
    assertEnds(next.send(next.message(2, 1, "", "5", ALIAS, (short) 32)), 0x82);
  }

  @Test
  void aRefusalSaysWhyAndFreesTheId() {
    Device device = server.connect(Greeting.of("refused").durable());

    Frame deep = device.publish("a" + "/b".repeat(16), "x");
    Frame system = device.send(device.message(4, 3, "EMQ_SAGA", "{}")).expect(Frame.PUBREC);
    device.send(device.message(4, 3, "refused", "x")).expect(Frame.PUBREC);

    assertThat(List.of(deep.code(), system.code())).containsExactly(0x90, 0x87);
    assertThat(deep.property(REASON).toString()).contains("17 levels", "at most 16");
    assertThat(server.stored("refused")).hasSize(1);
    assertThat(
            server
                .connect(Greeting.of("terse").with(0x17, 0))
                .publish("EMQ_SAGA", "x")
                .properties())
        .isEmpty();
  }

  @Test
  void whereNothingCanSayNoTheConnectionEnds() {
    Device old = server.connect(new Greeting(4, "no-codes"));
    Device unanswered = server.device();

    assertThat(old.send(old.message(2, 1, "EMQ_SAGA", "x")).read()).isEmpty();
    assertEnds(unanswered.send(unanswered.message(0, 0, "EMQ_SAGA", "x")), 0x87);
  }

  @Test
  void whatFollowsSuchAMessageAtOnceDoesNotCount() {
    Device hasty = server.device();
    byte[] ping = Wire.packet(0xC0);
    byte[] disconnect = Wire.packet(0xE0);

    assertEnds(hasty.send(hasty.message(0, 0, "EMQ_SAGA", "x"), ping, disconnect), 0x87);
  }

  @Test
  void whatMayPassIsNotAnswered() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      Device device = own.device();
      own.trouble = new BrokerException(ErrorCode.STORE_FULL, "the disk is full", "Make room.");

      Frame last = device.send(device.message(2, 1, "full", "x")).next();

      assertThat(List.of(last.type(), last.code())).containsExactly(Frame.DISCONNECT, 0x97);
      assertThat(last.property(REASON)).containsExactly("the disk is full. Make room.");
      own.trouble = null;
    }
  }

  @Test
  void aDelayedMessageIsHeldOnce() {
    Device subscriber = server.subscriber("delayed", 1);
    Device device = server.connect(Greeting.of("delayed").durable());
    long at = System.currentTimeMillis() + 500;

    for (int flags : List.of(4, 12)) {
      device
          .send(device.message(flags, 1, "delayed", "x", USER, "mq-deliver-at", Long.toString(at)))
          .expect(Frame.PUBREC);
    }

    subscriber.take();
    assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(at);
    assertThat(server.stored("delayed")).hasSize(1);
    assertThat(device.publish("delayed", "x", USER, "mq-deliver-at", "soon").code())
        .isEqualTo(0x83);
  }
}
