package io.escrowmq.clienttests;

import static io.escrowmq.clienttests.SendIT.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Clock;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests messages with an arbitrary delivery time, and their recall before that time. Only the 5.x
 * client supports both.
 */
final class TimedDeliveryIT {
  private static final Clock CLOCK = Clock.systemUTC();

  @RegisterExtension static final ServerFixture SERVER = ServerFixture.shared();

  @RegisterExtension final TestClients clients = new TestClients(SERVER);

  @Test
  void afterADelayInMillisecondsOrSeconds() throws Exception {
    String topic = clients.topic(1);
    Inbox inbox = clients.inbox(topic);
    Message late = message(topic, "late");
    late.setDelayTimeSec(6);
    Message early = message(topic, "early");
    early.setDelayTimeMs(2_500);

    clients.producer().send(late);
    clients.producer().send(early);
    clients.producer().send(message(topic, "now"));

    // In this order, unless the machine stood still between the sends.
    inbox.awaitExactly(List.of("now", "early", "late"));
    Map<String, Long> delays = Map.of("now", 0L, "early", 2_500L, "late", 6_000L);
    for (MessageExt message : inbox.messages()) {
      assertNotBefore(message, message.getBornTimestamp() + delays.get(Inbox.body(message)));
    }
  }

  @Test
  void atAPointInTime() throws Exception {
    String topic = clients.topic(1);
    long deliverAt = CLOCK.millis() + 3_000;
    Message message = message(topic, "on time");
    message.setDeliverTimeMs(deliverAt);

    clients.producer().send(message);

    MessageExt received = clients.inbox(topic).awaitOne();
    assertThat(Inbox.body(received)).isEqualTo("on time");
    assertNotBefore(received, deliverAt);
  }

  @Test
  void aPointInTimeThatIsOverMeansNow() throws Exception {
    String topic = clients.topic(1);
    Message message = message(topic, "over");
    message.setDeliverTimeMs(CLOCK.millis() - 10_000);

    clients.producer().send(message);

    assertThat(Inbox.body(clients.inbox(topic).awaitOne())).isEqualTo("over");
  }

  @Test
  void aRecalledMessageNeverAppears() throws Exception {
    String topic = clients.topic(1);
    Inbox inbox = clients.inbox(topic);
    Message recalled = message(topic, "recalled");
    recalled.setDelayTimeSec(8);
    SendResult sent = clients.producer().send(recalled);
    String id = clients.producer().recallMessage(topic, sent.getRecallHandle());
    Message marker = message(topic, "marker");
    marker.setDelayTimeSec(10);
    clients.producer().send(marker);

    assertThat(id).isEqualTo(sent.getMsgId());
    assertThat(Inbox.body(inbox.awaitOne())).isEqualTo("marker");
  }

  @Test
  void aRecallHandleThatMakesNoSenseIsRefused() throws Exception {
    String topic = clients.topic(1);

    assertThatThrownBy(() -> clients.producer().recallMessage(topic, "nonsense"))
        .hasMessageContaining("recall");
  }

  private static void assertNotBefore(MessageExt message, long timeMs) {
    // Apache RocketMQ's timer has a resolution of one second, so a message may be early by at most
    // one tick.
    assertThat(message.getStoreTimestamp())
        .as("visible, ms")
        .isGreaterThanOrEqualTo(timeMs - 1_000);
  }
}
