package io.escrowmq.clienttests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.Map;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A POP consumer acknowledges across the gaps of a compacted topic. */
@Tag("campaign")
@Tag("every-database")
@Tag("engine-independent")
final class CompactedPopIT {
  @RegisterExtension static final ServerFixture SERVER = ServerFixture.controlled();
  @RegisterExtension final TestClients clients = new TestClients(SERVER);

  @Test
  void theGroupsOffsetReachesTheEnd() throws Exception {
    String topic = CompactedTopic.create(SERVER, clients);
    String group = clients.name("pop");
    RawPop.of(clients.producer(), group, topic).inPopMode(16);
    Inbox inbox = new Inbox();
    DefaultMQPushConsumer consumer = clients.pushConsumer(group);
    consumer.setClientRebalance(false);
    consumer.subscribe(topic, "*");
    consumer.registerMessageListener(inbox);
    clients.start(consumer);

    inbox.awaitExactly(CompactedTopic.REMAINING);
    assertThat(inbox.messages()).allMatch(it -> it.getProperty("POP_CK") != null);
    await()
        .atMost(Inbox.AWAIT_TIMEOUT)
        .untilAsserted(() ->
            assertThat(
                    Remoting.toBrokerOf(topic, clients.producer())
                        .call(
                            Remoting.QUERY_CONSUMER_OFFSET,
                            Map.of("consumerGroup", group, "topic", topic, "queueId", 0))
                        .getExtFields())
                .containsEntry("offset", "100"));
  }
}
