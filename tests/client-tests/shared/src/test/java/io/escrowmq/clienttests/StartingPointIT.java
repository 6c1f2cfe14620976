package io.escrowmq.clienttests;

import static io.escrowmq.clienttests.SendIT.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Random;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Where a new group begins in a queue whose head the retention has deleted. */
@Tag("escrowmq-only")
@Tag("campaign")
@Tag("every-database")
final class StartingPointIT {
  private static final long SEED = 20_261_123;
  private static final String[] FORGETFUL = {
    "--escrowmq.storage.retention.max-age=1s",
    "--escrowmq.storage.retention.allow-short=true",
    "--escrowmq.storage.commitlog.segment-bytes=64KB",
    "--escrowmq.storage.commitlog.retention-interval-ms=200",
    "--escrowmq.storage.raft.segment-bytes=64KB",
    "--escrowmq.storage.raft.retention-interval-ms=200",
    "--escrowmq.storage.rocksdb.retention-interval-ms=200",
    "--escrowmq.storage.ignite.retention-interval-ms=200",
    "--escrowmq.storage.jdbc.bucket-bytes=64KB",
    "--escrowmq.storage.jdbc.retention-interval-ms=200"
  };

  @RegisterExtension static final ServerFixture SERVER = ServerFixture.own(FORGETFUL);

  @RegisterExtension final TestClients clients = new TestClients(SERVER);

  @Test
  void ofAQueueWithoutItsHead() throws Exception {
    DefaultMQProducer producer = clients.producer();
    MessageQueue queue = trimmed(clients.topic(1));
    // Restart with the default retention, so that further messages are kept.
    SERVER.stopAndStartWith();
    long begin = producer.minOffset(queue);
    assertThat(begin).as("first offset that is left").isPositive();
    long left = producer.maxOffset(queue) - begin;
    producer.send(message(queue.getTopic(), "early"), queue);
    Instant between = nextSecond();
    producer.send(message(queue.getTopic(), "late"), queue);

    Inbox first = start(queue, ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET, between);
    Inbox time = start(queue, ConsumeFromWhere.CONSUME_FROM_TIMESTAMP, between);
    Inbox last = start(queue, ConsumeFromWhere.CONSUME_FROM_LAST_OFFSET, between);
    producer.send(message(queue.getTopic(), "last"), queue);

    assertThat(first.awaitAtLeast((int) left + 3))
        .extracting(it -> it.getQueueOffset())
        .contains(begin)
        .hasSize((int) left + 3)
        .doesNotHaveDuplicates();
    time.awaitExactly(List.of("late", "last"));
    assertThat(last.awaitAtLeast((int) left + 3))
        .extracting(it -> it.getQueueOffset())
        .contains(begin)
        .hasSize((int) left + 3);
  }

  /** Sends until retention has deleted the queue's first messages. */
  private MessageQueue trimmed(String topic) throws Exception {
    DefaultMQProducer producer = clients.producer();
    MessageQueue queue = producer.fetchPublishMessageQueues(topic).get(0);
    // Without a reader, the topic would keep its messages for its first group.
    DefaultMQPushConsumer broadcasting = clients.pushConsumer(clients.name("all"));
    ClientLine.setBroadcasting(broadcasting);
    broadcasting.subscribe(topic, "*");
    broadcasting.registerMessageListener(new Inbox());
    clients.start(broadcasting);
    byte[] body = new byte[3_000];
    new Random(SEED).nextBytes(body);
    // Pause between sends, because an engine deletes messages that are stored together only when
    // the newest has expired.
    await()
        .atMost(Inbox.AWAIT_TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(2_500))
        .until(() -> {
          if (producer.minOffset(queue) > 0) {
            return true;
          }
          for (int i = 0; i < 50; i++) {
            producer.send(new Message(topic, body), queue);
          }
          return false;
        });
    return queue;
  }

  private Inbox start(MessageQueue queue, ConsumeFromWhere where, Instant time)
      throws MQClientException {
    Inbox inbox = new Inbox();
    DefaultMQPushConsumer consumer = clients.pushConsumer(clients.name("group"));
    consumer.setPersistConsumerOffsetInterval(500);
    consumer.setConsumeFromWhere(where);
    consumer.setConsumeTimestamp(
        DateTimeFormatter.ofPattern("yyyyMMddHHmmss")
            .withZone(ZoneId.systemDefault())
            .format(time));
    consumer.subscribe(queue.getTopic(), "*");
    consumer.registerMessageListener(inbox);
    clients.start(consumer);
    return inbox;
  }

  /**
   * Returns the first whole second after all earlier sends, because the client's start time has a
   * resolution of seconds.
   */
  private static Instant nextSecond() {
    long next = Instant.now().getEpochSecond() + 1;
    await()
        .atMost(Inbox.AWAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> Instant.now().getEpochSecond() >= next);
    return Instant.ofEpochSecond(next);
  }
}
