package io.escrowmq.protocol.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A topic without the read permission delivers no messages, loses none, and does not delay other
 * topics.
 */
final class UnreadableTopicTest extends WithServer {

  private void shut(String topic) {
    server
        .broker
        .topics()
        .createOrUpdate(new TopicConfig(topic, 1, 1, TopicConfig.WRITE, 0, false, Map.of()));
  }

  private void open(String topic) {
    server.broker.topics().createOrUpdate(TopicConfig.of(topic, 1));
  }

  @Test
  void itsRetainedMessagesGreetNobody() {
    MqttTestClient publisher = server.device();
    publisher.retain("shut/state", "hidden");
    publisher.retain("unshut/state", "shown");
    shut("shut");

    assertThat(server.subscriber("+/state", 1).take().text()).isEqualTo("shown");
    open("shut");
    assertThat(server.subscriber("+/state", 1).take().text()).isEqualTo("hidden");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUnfinishedMessageWaitsAndKeepsItsPlace(boolean retained) {
    String topic = "held" + retained;
    String other = "free" + retained;
    ConnectBuilder connectBuilder =
        ConnectBuilder.of(topic).durable().with(RECEIVE_MAXIMUM, (short) 1);
    MqttTestClient publisher = server.device();
    MqttTestClient first = server.connect(connectBuilder);
    first.subscribe(other, 1);
    if (retained) {
      publisher.retain(topic, "unfinished");
    }
    first.subscribe(topic, 1);
    if (!retained) {
      publisher.publish(topic, "unfinished");
    }
    int id = first.next().id();
    first.closeWithoutDisconnect();
    shut(topic);
    publisher.publish(topic, "behind it");
    publisher.publish(other, "of another topic");

    MqttTestClient second = server.connect(connectBuilder);

    assertThat(second.take().text()).isEqualTo("of another topic");
    open(topic);
    ServerPacket again = second.take();
    assertThat(List.of(again.text(), again.id(), again.dup()))
        .containsExactly("unfinished", id, true);
    assertThat(second.take().text()).isEqualTo("behind it");
  }

  @Test
  void aMemberOfAGroupWaits() {
    MqttTestClient publisher = server.device();
    server.startGroup("$share/g/paused/#");
    publisher.publish("paused", "waited");
    shut("paused");
    MqttTestClient member = server.subscriber("$share/g/paused/#", 1);
    member.subscribe("running", 1);
    publisher.publish("running", "of another topic");

    assertThat(member.take().text()).isEqualTo("of another topic");
    open("paused");
    assertThat(member.take().text()).isEqualTo("waited");
  }
}
