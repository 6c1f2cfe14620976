package io.escrowmq.protocol.mqtt;

import static io.escrowmq.dev.mqtt.PacketBytes.lengthPrefixed;
import static io.escrowmq.dev.mqtt.PacketBytes.packet;
import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.dev.mqtt.ServerPacket;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** How connections begin and end. */
final class ConnectTest extends WithServer {

  @Test
  void theAnswerSaysTheLimitsAndNothingElse() {
    ServerPacket answer =
        server.greet(ConnectBuilder.of("limits").with(0x19, 1, USER, "a", "b")).next();

    assertThat(answer.type()).isEqualTo(ServerPacket.CONNACK);
    assertThat(answer.flags()).isZero();
    assertThat(answer.code()).isZero();
    assertThat(answer.sessionPresent()).isFalse();
    assertThat(answer.properties()).containsExactly(RECEIVE_MAXIMUM, 0x22, PACKET_SIZE);
    assertThat(answer.property(RECEIVE_MAXIMUM)).containsExactly(100L);
  }

  @Test
  void aClientWithoutAnIdGetsOneOfItsOwn() {
    Object first =
        server.greet(ConnectBuilder.of("").durable()).expectAccepted().property(0x12).getFirst();
    Object second = server.greet(ConnectBuilder.of("")).expectAccepted().property(0x12).getFirst();

    assertThat(first).isNotEqualTo(second);
    assertThat(
            server
                .greet(ConnectBuilder.of((String) first).durable())
                .expectAccepted()
                .sessionPresent())
        .isTrue();
    assertThat(server.greet(new ConnectBuilder(4, "")).next().code()).isZero();
    assertThat(server.greet(new ConnectBuilder(4, "").durable()).next().code()).isEqualTo(2);
  }

  @Test
  void idsAreAnyTextUpToALimit() {
    assertThat(server.greet(ConnectBuilder.of("Zähler 7/\uFEFF" + "x".repeat(200))).next().code())
        .isZero();
    MqttTestClient refused = server.greet(ConnectBuilder.of("x".repeat(257)));
    assertThat(refused.next().code()).isEqualTo(0x85);
    assertThat(refused.read()).isEmpty();
  }

  @Test
  void otherVersionsAreToldSo() {
    for (byte[] start : List.of(PacketBytes.bytes("MQIsdp", 3), PacketBytes.bytes("MQTT", 6))) {
      MqttTestClient mqttTestClient = server.closing(MqttTestClient.at(server.address(), 4));
      assertThat(mqttTestClient.send(packet(0x10, start, 2, (short) 0, "old")).next().code())
          .isEqualTo(1);
      assertThat(mqttTestClient.read()).isEmpty();
    }
  }

  @Test
  void nothingIsAnsweredBeforeAConnect() {
    for (byte[] first : List.of(packet(0xC0), packet(0x10, "HTTP", 5, 2))) {
      assertThat(server.closing(MqttTestClient.at(server.address(), 5)).send(first).read())
          .isEmpty();
    }
  }

  @Test
  void whatFollowsARefusedConnectIsNotDone() {
    MqttTestClient mqttTestClient = server.closing(MqttTestClient.at(server.address(), 5));
    mqttTestClient.send(
        ConnectBuilder.of("auth").with(0x15, "SCRAM").bytes(),
        mqttTestClient.message(2, 1, "unconnected", "x"));

    ServerPacket answer = mqttTestClient.next();
    assertThat(answer.code()).isEqualTo(0x8C);
    assertThat(answer.sessionPresent()).isFalse();
    assertThat(mqttTestClient.read()).isEmpty();
    assertThat(server.stored("unconnected")).isEmpty();
  }

  @Test
  void aClientNeedNotWaitForAnyAnswer() {
    MqttTestClient mqttTestClient = server.closing(MqttTestClient.at(server.address(), 5));
    mqttTestClient.send(
        ConnectBuilder.of("hasty").durable().bytes(),
        packet(0x82, (short) 7, 0, "hasty", 0),
        mqttTestClient.message(0, 0, "hasty", "one"));
    assertThat(List.of(mqttTestClient.next().type(), mqttTestClient.next().type()))
        .containsExactly(ServerPacket.CONNACK, ServerPacket.SUBACK);
    assertThat(mqttTestClient.next().text()).isEqualTo("one");

    MqttTestClient gone = MqttTestClient.at(server.address(), 5);
    gone.send(ConnectBuilder.of("gone").durable().bytes(), gone.message(0, 0, "hasty", "two"))
        .disconnect();
    assertThat(mqttTestClient.next().text()).isEqualTo("two");
  }

  @Test
  void aSilentClientIsClosedAfterOneAndAHalfOfItsTime() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient watcher = own.subscriber("silent/#", 1);
      MqttTestClient silent =
          own.connect(
              ConnectBuilder.of("silent").keepAlive(1000).will("silent/will", "gone", false));
      MqttTestClient stranger = own.closing(MqttTestClient.at(own.address(), 5));
      await().until(() -> own.figure("connections") == 3);

      own.later(Duration.ofSeconds(1400));
      assertThat(stranger.read()).isEmpty();
      silent.ping();
      own.later(Duration.ofSeconds(1501));

      assertEnds(silent, 0x8D);
      assertThat(watcher.take().text()).isEqualTo("gone");
    }
  }

  @Test
  void aServerThatStopsSaysSo() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient mqttTestClient = own.device();
      own.restart();
      assertThat(mqttTestClient.next().code()).isEqualTo(0x8B);
    }
  }

  private static Arguments bad(String name, int code, byte[] packet) {
    return Arguments.of(Named.of(name, packet), code);
  }

  private static byte[] connect(int flags, Object... rest) {
    return packet(0x10, "MQTT", 5, flags, (short) 0, rest);
  }

  Stream<Arguments> badConnects() {
    return Stream.of(
        bad("the reserved flag", 0x81, connect(3, 0, "a")),
        bad("a will's QoS without a will", 0x81, connect(0x0A, 0, "a")),
        bad("a will's retain without a will", 0x81, connect(0x22, 0, "a")),
        bad("a will with QoS 3", 0x81, connect(0x1E, 0, "a", 0, "w", "x")),
        bad("a will that is missing", 0x81, connect(0x06, 0, "a")),
        bad("a will whose topic is no UTF-8", 0x81, connect(0x06, 0, "a", 0, (short) 1, 0xFF, "x")),
        bad("a will with a wildcard", 0x90, connect(0x06, 0, "a", 0, "w/#", "x")),
        bad("a user that is missing", 0x81, connect(0x82, 0, "a")),
        bad("a user that is no UTF-8", 0x81, connect(0x82, 0, "a", (short) 1, 0xFF)),
        bad("a password that is missing", 0x81, connect(0xC2, 0, "a", "user")),
        bad("a field without its flag", 0x81, connect(2, 0, "a", "user")),
        bad("no client id", 0x81, connect(2, 0)),
        bad("a client id that is no UTF-8", 0x81, connect(2, 0, (short) 1, 0xFF)),
        bad("a window of 0", 0x82, connect(2, lengthPrefixed(RECEIVE_MAXIMUM, (short) 0), "a")),
        bad("a largest packet of 0", 0x82, connect(2, lengthPrefixed(PACKET_SIZE, 0L), "a")),
        bad(
            "a property twice",
            0x82,
            connect(2, lengthPrefixed(SESSION_EXPIRY, 1L, SESSION_EXPIRY, 1L), "a")));
  }

  @ParameterizedTest
  @MethodSource("badConnects")
  void aBadConnectIsRefused(byte[] packet, int code) {
    MqttTestClient mqttTestClient =
        server.closing(MqttTestClient.at(server.address(), 5)).send(packet);
    assertThat(mqttTestClient.expect(ServerPacket.CONNACK).code()).isEqualTo(code);
    assertThat(mqttTestClient.read()).isEmpty();
  }

  Stream<Arguments> badPackets() {
    short id = 1;
    return Stream.of(
        bad("a second CONNECT", 0x82, ConnectBuilder.of("again").bytes()),
        bad("an AUTH", 0x82, packet(0xF0)),
        bad("type 0", 0x81, packet(0)),
        bad("a length of five bytes", 0x81, PacketBytes.bytes(0x30, 0x80, 0x80, 0x80, 0x80, 1)),
        bad("a length with a needless byte", 0x81, PacketBytes.bytes(0xC0, 0x80, 0)),
        bad("a length beyond the limit", 0x95, PacketBytes.bytes(0x30, 0xFF, 0xFF, 0xFF, 0x7F)),
        bad("QoS 3", 0x81, packet(0x36, "t", id, 0)),
        bad("DUP with QoS 0", 0x81, packet(0x38, "t", 0)),
        bad("the packet id 0", 0x82, packet(0x32, "t", (short) 0, 0)),
        bad("no length of properties", 0x81, packet(0x30, "t")),
        bad("half a surrogate pair", 0x81, packet(0x30, (short) 3, 0xED, 0xA0, 0x80, 0)),
        bad("the null character", 0x81, packet(0x30, "a\0", 0)),
        bad("a wildcard in a topic", 0x90, packet(0x30, "a/+", 0)),
        bad("no topic", 0x82, packet(0x30, "", 0)),
        bad(
            "a user property that is no UTF-8",
            0x81,
            packet(0x30, "t", lengthPrefixed(USER, "a", (short) 1, 0xFF))),
        bad(
            "a content type that is no UTF-8",
            0x81,
            packet(0x30, "t", lengthPrefixed(3, (short) 1, 0xFF))),
        bad(
            "a response topic that is no UTF-8",
            0x81,
            packet(0x30, "t", lengthPrefixed(8, (short) 1, 0xFF))),
        bad("a response topic with a wildcard", 0x82, packet(0x30, "t", lengthPrefixed(8, "#"))),
        bad(
            "a subscription id in a PUBLISH",
            0x81,
            packet(0x30, "t", lengthPrefixed(SUBSCRIPTION_ID, 1))),
        bad("the alias 0", 0x94, packet(0x30, "t", lengthPrefixed(ALIAS, (short) 0))),
        bad(
            "an alias beyond the limit",
            0x94,
            packet(0x30, "t", lengthPrefixed(ALIAS, (short) 33))),
        bad("flags of PUBREL", 0x81, packet(0x60, id)),
        bad("flags of SUBSCRIBE", 0x81, packet(0x80, id, 0, "t", 0)),
        bad("flags of UNSUBSCRIBE", 0x81, packet(0xA0, id, 0, "t")),
        bad("flags of DISCONNECT", 0x81, packet(0xE1)),
        bad("a code that PUBACK has not", 0x82, packet(0x40, id, 1)),
        bad("a code that PUBREC has not", 0x82, packet(0x50, id, 1)),
        bad("a code that PUBREL has not", 0x82, packet(0x62, id, 0x80)),
        bad("a code that PUBCOMP has not", 0x82, packet(0x70, id, 0x80)),
        bad("a code that DISCONNECT has not", 0x82, packet(0xE0, 3)),
        bad("a SUBSCRIBE without a filter", 0x82, packet(0x82, id, 0)),
        bad("an UNSUBSCRIBE without a filter", 0x82, packet(0xA2, id, 0)),
        bad("a filter that is no UTF-8", 0x81, packet(0x82, id, 0, (short) 1, 0xFF, 0)),
        bad("a filter to remove that is no UTF-8", 0x81, packet(0xA2, id, 0, (short) 1, 0xFF)),
        bad("reserved options", 0x81, packet(0x82, id, 0, "t", 0x40)),
        bad("retain handling 3", 0x82, packet(0x82, id, 0, "t", 0x30)),
        bad("no local for a shared one", 0x82, packet(0x82, id, 0, "$share/g/t", 4)),
        bad(
            "an expiry only at the end",
            0x82,
            packet(0xE0, 0, lengthPrefixed(SESSION_EXPIRY, 5L))));
  }

  @ParameterizedTest
  @MethodSource("badPackets")
  void aBadPacketEndsItsConnection(byte[] packet, int code) {
    MqttTestClient mqttTestClient = server.device().send(packet);

    ServerPacket last = mqttTestClient.expect(ServerPacket.DISCONNECT);
    assertThat(last.code()).isEqualTo(code);
    assertThat(last.properties()).containsExactly(REASON);
    assertThat(mqttTestClient.read()).isEmpty();
  }

  @Test
  void theOlderVersionIsClosedWithoutAWord() {
    assertThat(
            server
                .connect(new ConnectBuilder(4, "wordless"))
                .send(packet(0x36, "t", (short) 1))
                .read())
        .isEmpty();
  }
}
