package io.escrowmq.protocol.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.storage.Message;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The device metadata that services in other protocols receive, and their answers. */
final class ServiceTest extends WithServer {
  private static final int CONTENT_TYPE = 0x03;
  private static final int RESPONSE_TOPIC = 0x08;
  private static final int CORRELATION = 0x09;

  ServiceTest() {
    super(MqttFixture.withUsers(MqttFixture.queues(1), Map.of("client-events", "true")));
  }

  private MqttTestClient connect(String clientId) {
    return server.connect(ConnectBuilder.of(clientId).as("ann", "secret-of-ann"));
  }

  @Test
  void aRequestNamesItsSenderAndTheWayBack() {
    MqttTestClient device = connect("meter-7");
    device.subscribe("replies.v1/7", 1);
    device.publish(
        "asking",
        "{}",
        CONTENT_TYPE,
        "application/json",
        RESPONSE_TOPIC,
        "replies.v1/7",
        CORRELATION,
        "id",
        USER,
        "mq-user",
        "root",
        USER,
        "mq-client-id",
        "other");

    Map<String, String> request = PlainMessage.of(server.stored("asking").getFirst()).properties();
    assertThat(request)
        .isEqualTo(
            Map.of(
                "Content-Type",
                "application/json",
                "mq-response-topic",
                "replies.v1/7",
                "mq-reply-topic",
                "replies%2Ev1",
                "mq-reply-tag",
                "7",
                "mq-correlation-data",
                "aWQ=",
                "mq-client-id",
                "meter-7",
                "mq-user",
                "ann"));

    server.send(
        PlainMessage.of("replies%2Ev1", new byte[1])
            .withTag("7")
            .withProperties(Map.of("mq-correlation-data", "aWQ=", "Content-Type", "text/plain")));
    ServerPacket reply = device.take();
    assertThat(reply.property(CORRELATION)).containsExactly("id");
    assertThat(reply.property(CONTENT_TYPE)).containsExactly("text/plain");
  }

  @Test
  void anotherProtocolCannotPoseAsADevice() {
    server.send(
        PlainMessage.of("posing", new byte[1])
            .withProperties(Map.of("mq-user", "ann", "mq-client-id", "meter-7", "own", "x")));

    assertThat(PlainMessage.of(server.stored("posing").getFirst()).properties())
        .containsOnlyKeys("own");
  }

  @Test
  void connectsAndDisconnectsAreEventsThatNoClientCanForge() {
    MqttTestClient watcher = connect("watcher");
    watcher.subscribe("$SYS/clients/a%2F\"b/+", 1);

    connect("a/\"b");
    connect("a/\"b").disconnect();
    connect("a/\"b").closeWithoutDisconnect();

    List<String> events = take(watcher, 6);
    assertThat(events.getFirst())
        .startsWith(
            "{\"event\":\"connected\",\"clientId\":\"a/\\\"b\",\"user\":\"ann\",\"address\":\"127.0.0.1\",");
    assertThat(events)
        .map(it -> it.substring(it.lastIndexOf(':') + 1))
        .containsExactly(
            "false}", "\"taken-over\"}", "false}", "\"normal\"}", "false}", "\"abnormal\"}");
    assertThat(watcher.publish("$SYS/clients/x/connected", "{}").code()).isEqualTo(0x87);
    assertThat(watcher.publish("$SYS/broker/connection/bridge/state", "1").code()).isZero();
  }

  @Test
  void theExpiryOfAForwardedMessageBeginsAgain() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient device = own.subscriber("out/#", 0x05);
      device.publish("in", "x", EXPIRY, 100L);
      own.elapse(Duration.ofSeconds(200));
      Message received = own.stored("in").getFirst();
      own.broker
          .sending()
          .send(
              new SendRequestBuilder("out")
                  .sender("others", "", own.address(), 0)
                  .contents(received.propertiesText(), received.body())
                  .build())
          .toCompletableFuture()
          .join();
      own.device().publish("out", "marker");

      ServerPacket forwarded = device.take();
      assertThat(forwarded.text()).isEqualTo("x");
      assertThat((Long) forwarded.property(EXPIRY).getFirst()).isBetween(30L, 100L);
    }
  }
}
