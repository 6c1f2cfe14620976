package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Shared subscriptions are consumer groups. */
final class SharedTest extends WithServer {

  private MqttTestClient member(String name, String filter) {
    MqttTestClient mqttTestClient =
        server.connect(ConnectBuilder.of(name).durable().with(RECEIVE_MAXIMUM, (short) 1));
    assertThat(mqttTestClient.subscribe(filter, 2).code()).isEqualTo(1);
    return mqttTestClient;
  }

  @Test
  void eachMessageGoesToOneMemberAndIsAcknowledgedForTheGroup() {
    MqttTestClient publisher = server.device();
    publisher.retain("work/a", "1");
    publisher.publish("work/b", "2");

    MqttTestClient one = member("work-1", "$share/billing/work/#");
    ServerPacket first = one.next();
    MqttTestClient two = member("work-2", "$share/billing/work/#");
    ServerPacket second = two.take();
    one.sendAck(ServerPacket.PUBACK, first.id());

    assertThat(List.of(first, second))
        .extracting(ServerPacket::text, ServerPacket::retain)
        .containsExactly(tuple("1", false), tuple("2", false));
    await()
        .until(() ->
            server.broker.offsets().committed("billing", new QueueId("work", 0), false).orElse(0)
                == 2);
  }

  @Test
  void whatAMemberLeavesGoesToAnotherAtOnce() {
    server.device().publish("left", "x");
    MqttTestClient first = member("left-1", "$share/g/left/#");
    first.next();
    MqttTestClient second = member("left-2", "$share/g/left/#").readTimeout(Duration.ofSeconds(40));

    first.closeWithoutDisconnect();

    assertThat(second.take().text()).isEqualTo("x");
  }

  @Test
  void longMessagesAreReadAgainWhenTheirTurnComesAlsoAfterAnotherMemberLeftThem() {
    String body = "x".repeat(40_000);
    server.device().publish("bulky/7", body);
    MqttTestClient first = member("bulky-1", "$share/g/bulky/#");
    assertThat(first.next().text()).isEqualTo(body);
    MqttTestClient second =
        member("bulky-2", "$share/g/bulky/#").readTimeout(Duration.ofSeconds(40));

    first.closeWithoutDisconnect();

    assertThat(second.take().text()).isEqualTo(body);
  }

  @Test
  void whatAMemberRefusesIsFinished() {
    server.device().publish("spurned", "x");
    MqttTestClient mqttTestClient = member("spurned", "$share/g/spurned/#");

    mqttTestClient.send(PacketBytes.packet(0x40, (short) mqttTestClient.next().id(), 0x80));

    await()
        .until(() ->
            server.broker.offsets().committed("g", new QueueId("spurned", 0), false).orElse(0)
                == 1);
  }

  @Test
  void narrowerFiltersAreGroupsOfTheirOwnAndOutliveTheConnection() {
    member("narrow-1", "$share/g/narrow/+/temp").disconnect();
    MqttTestClient other = server.device();
    other.subscribe("$share/g/narrow/7/#", 0);
    MqttTestClient publisher = server.device();

    publisher.publish("narrow/7/load", "1");
    publisher.publish("narrow/8/temp", "2");
    publisher.publish("narrow/7/temp", "3");

    assertThat(take(server.connect(ConnectBuilder.of("narrow-1").durable()), 2))
        .containsExactlyInAnyOrder("2", "3");
    assertThat(List.of(other.take(), other.take()))
        .extracting(ServerPacket::text, ServerPacket::qos)
        .containsExactly(tuple("1", 0), tuple("3", 0));
  }
}
