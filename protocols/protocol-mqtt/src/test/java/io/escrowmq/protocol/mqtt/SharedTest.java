package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.dev.mqtt.Device;
import io.escrowmq.dev.mqtt.Frame;
import io.escrowmq.dev.mqtt.Greeting;
import io.escrowmq.dev.mqtt.Wire;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Shared subscriptions are consumer groups. */
final class SharedTest extends WithServer {

  private Device member(String name, String filter) {
    Device device = server.connect(Greeting.of(name).durable().with(RECEIVE_MAXIMUM, (short) 1));
    assertThat(device.subscribe(filter, 2).code()).isEqualTo(1);
    return device;
  }

  @Test
  void eachMessageGoesToOneMemberAndIsAcknowledgedForTheGroup() {
    Device publisher = server.device();
    publisher.retain("work/a", "1");
    publisher.publish("work/b", "2");

    Device one = member("work-1", "$share/billing/work/#");
    Frame first = one.next();
    Device two = member("work-2", "$share/billing/work/#");
    Frame second = two.take();
    one.say(Frame.PUBACK, first.id());

    assertThat(List.of(first, second))
        .extracting(Frame::text, Frame::retain)
        .containsExactly(tuple("1", false), tuple("2", false));
    await()
        .until(() ->
            server.broker.offsets().committed("billing", new QueueId("work", 0), false).orElse(0)
                == 2);
  }

  @Test
  void whatAMemberLeavesGoesToAnotherAtOnce() {
    server.device().publish("left", "x");
    Device first = member("left-1", "$share/g/left/#");
    first.next();
    Device second = member("left-2", "$share/g/left/#").patience(Duration.ofSeconds(40));

    first.hangUp();

    assertThat(second.take().text()).isEqualTo("x");
  }

  @Test
  void longMessagesAreReadAgainWhenTheirTurnComesAlsoAfterAnotherMemberLeftThem() {
    String body = "x".repeat(40_000);
    server.device().publish("bulky/7", body);
    Device first = member("bulky-1", "$share/g/bulky/#");
    assertThat(first.next().text()).isEqualTo(body);
    Device second = member("bulky-2", "$share/g/bulky/#").patience(Duration.ofSeconds(40));

    first.hangUp();

    assertThat(second.take().text()).isEqualTo(body);
  }

  @Test
  void whatAMemberRefusesIsFinished() {
    server.device().publish("spurned", "x");
    Device device = member("spurned", "$share/g/spurned/#");

    device.send(Wire.packet(0x40, (short) device.next().id(), 0x80));

    await()
        .until(() ->
            server.broker.offsets().committed("g", new QueueId("spurned", 0), false).orElse(0)
                == 1);
  }

  @Test
  void narrowerFiltersAreGroupsOfTheirOwnAndOutliveTheConnection() {
    member("narrow-1", "$share/g/narrow/+/temp").disconnect();
    Device other = server.device();
    other.subscribe("$share/g/narrow/7/#", 0);
    Device publisher = server.device();

    publisher.publish("narrow/7/load", "1");
    publisher.publish("narrow/8/temp", "2");
    publisher.publish("narrow/7/temp", "3");

    assertThat(take(server.connect(Greeting.of("narrow-1").durable()), 2))
        .containsExactlyInAnyOrder("2", "3");
    assertThat(List.of(other.take(), other.take()))
        .extracting(Frame::text, Frame::qos)
        .containsExactly(tuple("1", 0), tuple("3", 0));
  }
}
