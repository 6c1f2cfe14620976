package io.escrowmq.clienttests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Pulling consumers read across the gaps of a compacted topic. */
@Tag("engine-independent")
final class CompactedTopicIT {
  @RegisterExtension static final ServerFixture SERVER = ServerFixture.controlled();
  @RegisterExtension final TestClients clients = new TestClients(SERVER);

  @Test
  void pushAndLitePullConsumersGetTheRemainingMessagesWithTheirOffsets() throws Exception {
    String topic = CompactedTopic.create(SERVER, clients);
    Inbox pushed = new Inbox();
    DefaultMQPushConsumer push = clients.pushConsumer(clients.name("push"));
    push.setPullBatchSize(2);
    push.subscribe(topic, "*");
    push.registerMessageListener(pushed);
    clients.start(push);
    DefaultLitePullConsumer lite = new DefaultLitePullConsumer(clients.name("lite"));
    lite.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    lite.setPullBatchSize(2);
    lite.subscribe(topic, "*");
    clients.start(lite);

    List<String> offsets = new ArrayList<>();
    await()
        .atMost(Inbox.AWAIT_TIMEOUT)
        .until(() -> {
          lite.poll(500).forEach(it -> offsets.add(Long.toString(it.getQueueOffset())));
          return offsets.contains("99");
        });
    assertThat(offsets).isEqualTo(CompactedTopic.REMAINING);
    pushed.awaitExactly(CompactedTopic.REMAINING);
  }
}
