package io.escrowmq.protocol.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The messages of one connection keep their order within a topic of several queues. */
final class OrderTest extends WithServer {
  private static final List<String> TEXTS =
      IntStream.range(0, 3_000).mapToObj(Integer::toString).toList();

  OrderTest() {
    super(new MqttFixture(MqttFixture.queues(8), Map.of(), Optional.empty()));
  }

  private void publishBurst(String topic, List<String> texts) {
    MqttTestClient publisher = server.device();
    publisher.send(
        texts.stream()
            .map(text -> publisher.message(2, 1, topic + "/" + text.hashCode() % 37, text))
            .toArray());
    texts.forEach(_ -> publisher.expect(ServerPacket.PUBACK));
  }

  @Test
  void forALiveSubscriberAlsoWhileTheTopicIsCreated() {
    MqttTestClient subscriber = server.subscriber("live/#", 0);

    publishBurst("live", TEXTS.subList(0, 900));

    assertThat(take(subscriber, 900)).isEqualTo(TEXTS.subList(0, 900));
  }

  @Test
  void forSessionsThatReturnAtDifferentPlacesAfterACrash() {
    List<ConnectBuilder> sessions =
        Stream.of("early", "late")
            .map(it -> ConnectBuilder.of(it).durable().with(RECEIVE_MAXIMUM, (short) 7))
            .toList();
    for (int i = 0; i < 4; i++) {
      if (i < 2) {
        MqttTestClient session = server.connect(sessions.get(i));
        session.subscribe("away/#", 1);
        session.disconnect();
      }
      publishBurst("away", TEXTS.subList(i * 750, (i + 1) * 750));
    }
    // A persistent connect is answered after all earlier rows are written.
    server.connect(ConnectBuilder.of("barrier").durable());
    server.crash();

    MqttTestClient early = server.connect(sessions.get(0));
    MqttTestClient late = server.connect(sessions.get(1));

    assertThat(take(late, 2_250)).isEqualTo(TEXTS.subList(750, 3_000));
    assertThat(take(early, 3_000)).isEqualTo(TEXTS);
  }

  @Test
  void forMessagesThatAreTooLargeToBufferForEachQueue() {
    MqttTestClient first = server.connect(ConnectBuilder.of("large").durable());
    first.subscribe("large/#", 1);
    first.disconnect();
    List<String> numbers = TEXTS.subList(10, 22);
    MqttTestClient publisher = server.device();
    numbers.forEach(it -> publisher.publish("large/" + it, it + "x".repeat(400_000)));

    assertThat(take(server.connect(ConnectBuilder.of("large").durable()), 12))
        .map(it -> it.substring(0, 2))
        .isEqualTo(numbers);
  }

  @Test
  void aSubscriptionWaitsForTheEarlierMessagesOfItsConnection() {
    MqttTestClient device = server.device();
    for (int i = 0; i < 50; i++) {
      String path = "cmd/" + i;
      device.retain(path, "reboot");
      device
          .send(device.message(1, 0, path, ""), PacketBytes.packet(0x82, (short) 1, 0, path, 1))
          .expect(ServerPacket.SUBACK);
      device.publish(path, "marker");
      assertThat(device.take().text()).isEqualTo("marker");
    }
  }

  @Test
  void aForgedSequenceNumberHoldsBackNoQueue() throws Exception {
    try (MqttFixture own = new MqttFixture(MqttFixture.queues(2), Map.of(), Optional.empty())) {
      MqttTestClient away = own.connect(ConnectBuilder.of("away").durable());
      away.subscribe("forged/#", 1);
      away.disconnect();
      MqttTestClient publisher = own.device();
      publisher.publish("forged", "created");
      // The store time stands still while the wall clock is behind.
      own.stepWallClock(Duration.ofHours(-1));
      byte[] envelope = HexFormat.of().parseHex("0101" + "00".repeat(12) + "7fffffffffffffff");
      String properties =
          MessageProperties.format(
              Map.of(
                  "EMQ_DEVICE", Base64.getEncoder().encodeToString(envelope), "mq-client-id", "c"));
      own.broker
          .sending()
          .send(
              new SendRequestBuilder("forged")
                  .sender("others", "", own.address(), 0)
                  .queue(0)
                  .contents(properties, UTF_8.encode("forged"))
                  .build())
          .toCompletableFuture()
          .join();
      List<String> texts = TEXTS.subList(0, 4);
      texts.forEach(it -> publisher.publish("forged/" + it, it));

      assertThat(take(own.connect(ConnectBuilder.of("away").durable()), 6))
          .containsSubsequence(texts);
    }
  }
}
