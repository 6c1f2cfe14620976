package io.escrowmq.protocol.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which messages wait for a shared write, and what happens to them. */
final class PublishLingerPolicyTest {
  private static final Duration LINGER = Duration.ofMillis(4);

  private final ManualTimeSource time = new ManualTimeSource();

  /** Lets the clients publish in turn for a second, and returns the percentage that may wait. */
  private long waitingPercent(Duration linger, int clients, int perSecond) {
    PublishLingerPolicy policy = new PublishLingerPolicy(linger, time, () -> {});
    List<PublishLingerPolicy.Client> fleet =
        Stream.generate(() -> policy.new Client()).limit(clients).toList();
    long waiting = 0;
    for (int sent = 0; sent < perSecond; sent++) {
      time.advance(Duration.ofSeconds(1).dividedBy(perSecond));
      waiting += fleet.get(sent % clients).mayWait() ? 1 : 0;
    }
    return waiting * 100 / perSecond;
  }

  @Test
  void theMessagesOfABusyFleetWait() {
    assertThat(waitingPercent(LINGER, 100, 1_000)).isGreaterThan(90);
  }

  @Test
  void nothingWaitsOnAQuietServerForAFastClientOrWithoutALinger() {
    assertThat(waitingPercent(LINGER, 100, 200)).isZero();
    assertThat(waitingPercent(LINGER, 10, 1_000)).isZero();
    assertThat(waitingPercent(Duration.ZERO, 100, 1_000)).isZero();
  }

  @Test
  void theSettingIsZeroOrShort() throws Exception {
    MqttFixture.with(Map.of("publish-linger", "0")).close();
    assertThatThrownBy(() ->
            MqttSettings.parse(
                new ProtocolSettings("127.0.0.1", "127.0.0.1", Map.of("publish-linger", "1s"))))
        .hasMessageContaining("publish-linger");
  }

  private static DeviceSend send(MqttFixture own, String text, boolean retain) {
    return new DeviceSend(
        PlainMessage.of("fleet", text.getBytes(UTF_8)).request("devices", "", own.address(), 0),
        retain,
        List.of());
  }

  private static CompletableFuture<Boolean> buffer(MqttFixture own, String text, boolean retain) {
    return own.broker
        .devices()
        .writeBuffer()
        .publish(Caller.NOBODY, send(own, text, retain))
        .toCompletableFuture();
  }

  private static Stream<String> stored(MqttFixture own) {
    return own.stored("fleet").stream().map(it -> UTF_8.decode(it.body()).toString());
  }

  @Test
  void aBufferedMessageIsAcknowledgedOnlyOnceStoredAndIsNeverOvertaken() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      buffer(own, "creates the topic", false).join();
      CompletableFuture<Boolean> first = buffer(own, "1", false);
      assertThat(first).isNotDone();
      assertThat(stored(own)).hasSize(1);

      own.device().publish("fleet", "2");
      CompletableFuture<Boolean> third = buffer(own, "3", false);
      buffer(own, "4", true).join();
      CompletableFuture<Boolean> last = buffer(own, "5", false);
      own.broker.devices().writeBuffer().flush();

      assertThat(Stream.of(first, third, last).map(CompletableFuture::join)).containsOnly(true);
      assertThat(stored(own)).containsExactly("creates the topic", "1", "2", "3", "4", "5");
    }
  }

  @Test
  void aFullBufferIsWrittenAndAStoppedBrokerFailsTheRest() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      buffer(own, "creates the topic", false).join();
      List<CompletableFuture<Boolean>> sent =
          Stream.generate(() -> buffer(own, "x", false)).limit(34).toList();
      assertThat(sent.get(31).join()).isTrue();

      own.broker.close();
      own.broker.devices().writeBuffer().flush();

      assertThat(sent.subList(32, 34)).allMatch(CompletableFuture::isCompletedExceptionally);
    }
  }

  /** The second message is retained, has QoS 2, or is too large to wait. */
  @ParameterizedTest
  @CsvSource({"3, 1", "4, 1", "2, 20000"})
  void aDirectMessageDoesNotOvertakeARefusedOneOfItsConnection(int flags, int bytes)
      throws Exception {
    try (MqttFixture own = MqttFixture.with(Map.of("publish-linger", "100ms"))) {
      List<MqttTestClient> fleet = Stream.generate(own::device).limit(40).toList();
      own.later(Duration.ofSeconds(1));
      fleet.forEach(it -> it.publish("fleet", "makes the listener busy"));
      own.later(Duration.ofSeconds(1));
      MqttTestClient device = fleet.getFirst();

      own.nextRefusal.set(new StorageException.Overloaded("ring full", LINGER));
      device.send(
          device.message(2, 101, "fleet", "1"),
          device.message(flags, 102, "fleet", "2".repeat(bytes)));
      ServerPacket _ = device.expect(ServerPacket.DISCONNECT);
      own.device().publish("fleet", "resent");

      assertThat(stored(own).skip(40).map(String::length)).containsExactly("resent".length());
    }
  }

  @Test
  void aRefusedFlushStopsOnlyTheConnectionsWhoseMessagesItContained() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      buffer(own, "creates the topic", false).join();
      DeviceServices.WriteBuffer shared = own.broker.devices().writeBuffer();
      DeviceServices.WriteBuffer refused = shared.forConnection();
      DeviceServices.WriteBuffer other = shared.forConnection();

      own.nextRefusal.set(new StorageException.Full("no space left on the device"));
      assertThat(publishAndFlush(own, refused, "1")).isCompletedExceptionally();
      assertThat(publishAndFlush(own, refused, "2")).isCompletedExceptionally();
      assertThat(refused.publishNow(Caller.NOBODY, send(own, "3", false)))
          .isCompletedExceptionally();
      assertThat(publishAndFlush(own, other, "other").join()).isTrue();

      assertThat(stored(own)).containsExactly("creates the topic", "other");
    }
  }

  private static CompletableFuture<Boolean> publishAndFlush(
      MqttFixture own, DeviceServices.WriteBuffer connection, String text) {
    CompletableFuture<Boolean> stored =
        connection.publish(Caller.NOBODY, send(own, text, false)).toCompletableFuture();
    own.broker.devices().writeBuffer().flush();
    return stored;
  }

  @Test
  void theTimerWritesALastMessageThatNoOtherFollows() throws Exception {
    try (MqttFixture own = MqttFixture.with(Map.of("publish-linger", "100ms"))) {
      List<MqttTestClient> fleet = Stream.generate(own::device).limit(40).toList();
      MqttTestClient subscriber = own.subscriber("fleet/#", 1);
      own.later(Duration.ofSeconds(1));
      fleet.forEach(it -> it.publish("fleet", "makes the listener busy"));
      own.later(Duration.ofSeconds(1));

      assertThat(fleet.getFirst().publish("fleet", "last").code()).isZero();
      assertThat(WithServer.take(subscriber, 41)).endsWith("last");
    }
  }
}
