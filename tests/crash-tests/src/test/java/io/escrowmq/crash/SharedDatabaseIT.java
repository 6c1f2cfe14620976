package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two servers on one database, without faults. Clients see two brokers. */
@Tag("campaign")
final class SharedDatabaseIT {

  @TempDir static Path directory;

  private static DevPostgres database;
  private static ServerProcess one;
  private static ServerProcess two;

  @BeforeAll
  static void start() {
    database = DevPostgres.start();
    // With a shorter lease, a server that stalls on a busy machine loses its shard.
    String lease = "--escrowmq.cluster.lease=30s";
    one = ClusterServers.start(directory.resolve("one"), database, 2, lease);
    two = ClusterServers.start(directory.resolve("two"), database, 2, lease);
    ClusterServers.awaitShared(one, two);
  }

  @AfterAll
  static void stop() {
    one.close();
    two.close();
    database.close();
  }

  @Test
  void anOrderedGroupOfTwoClientsHasTheQueuesOfBothBrokers() throws Exception {
    assertThat(two.request("POST", "/api/v1/topics", "{\"name\":\"ordered\",\"queues\":4}"))
        .contains("\"name\":\"ordered\"");
    Set<String> seen = ConcurrentHashMap.newKeySet();
    Set<MessageQueue> first = ConcurrentHashMap.newKeySet();
    Set<MessageQueue> second = ConcurrentHashMap.newKeySet();
    DefaultMQProducer producer = new DefaultMQProducer("shared-producers");
    producer.setNamesrvAddr(two.nameServer());
    CallTimeouts.lengthen(producer);
    producer.start();
    // Each client uses the name server of a different server.
    DefaultMQPushConsumer a = consumer(one.nameServer(), "a", seen, first);
    DefaultMQPushConsumer b = consumer(two.nameServer(), "b", seen, second);
    try {
      Awaitility.await("both clients to hold queues, and all eight together")
          .atMost(Duration.ofMinutes(3))
          // During a rebalance, a round's messages may not all arrive in time; try another round.
          .ignoreException(ConditionTimeoutException.class)
          .untilAsserted(() -> {
            // Clear before sending, because consumers may receive the first message before the last
            // one is sent.
            first.clear();
            second.clear();
            String round = Long.toString(System.nanoTime());
            for (MessageQueue queue : producer.fetchPublishMessageQueues("ordered")) {
              String text = queue.getBrokerName() + "/" + queue.getQueueId() + "/" + round;
              producer.send(new Message("ordered", text.getBytes(UTF_8)), queue);
            }
            Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .until(() -> seen.stream().filter(text -> text.endsWith("/" + round)).count() == 8);
            assertThat(first).hasSize(4).doesNotContainAnyElementsOf(second);
            assertThat(second).hasSize(4);
          });
      assertThat(first.stream().map(MessageQueue::getBrokerName).collect(Collectors.toSet()))
          .isNotEmpty();
    } finally {
      Shutdown.start(a::shutdown);
      Shutdown.start(b::shutdown);
      Shutdown.start(producer::shutdown);
    }
  }

  private static DefaultMQPushConsumer consumer(
      String nameServer, String name, Set<String> seen, Set<MessageQueue> queues) throws Exception {
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer("shared-consumers");
    consumer.setNamesrvAddr(nameServer);
    consumer.setInstanceName(name);
    consumer.setHeartbeatBrokerInterval(1000);
    CallTimeouts.lengthen(consumer);
    consumer.subscribe("ordered", "*");
    consumer.setMessageListener(
        (MessageListenerOrderly)
            (messages, context) -> {
              queues.add(context.getMessageQueue());
              messages.forEach(message -> seen.add(new String(message.getBody(), UTF_8)));
              return ConsumeOrderlyStatus.SUCCESS;
            });
    consumer.start();
    return consumer;
  }
}
