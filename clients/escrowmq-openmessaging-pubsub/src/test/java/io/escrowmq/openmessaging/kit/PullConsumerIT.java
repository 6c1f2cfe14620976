package io.escrowmq.openmessaging.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.openmessaging.api.Message;
import io.openmessaging.api.MessageSelector;
import io.openmessaging.api.Producer;
import io.openmessaging.api.PullConsumer;
import io.openmessaging.api.TopicPartition;
import io.openmessaging.api.exception.OMSDestinationException;
import io.openmessaging.api.exception.OMSRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code PullConsumer}. */
@Tag("campaign")
final class PullConsumerIT {

  private static final long SLICE_MS = 200;

  @RegisterExtension final Kit kit = new Kit();

  private PullConsumer consumer(Properties group) {
    return kit.started(kit.accessPoint().createPullConsumer(group));
  }

  /** Polls until the given number of messages has arrived, and returns their bodies. */
  private static List<String> poll(PullConsumer consumer, int count) {
    List<String> all = new ArrayList<>();
    await()
        .atMost(Kit.AWAIT_TIMEOUT)
        .until(() -> {
          consumer.poll(SLICE_MS).stream().map(Kit::text).forEach(all::add);
          return all.size() >= count;
        });
    return all;
  }

  private static void assertNothingComes(PullConsumer consumer) {
    for (int i = 0; i < Kit.A_WHILE.toMillis() / SLICE_MS; i++) {
      assertThat(consumer.poll(SLICE_MS)).isEmpty();
    }
  }

  private static TopicPartition only(PullConsumer consumer, String topic) {
    Set<TopicPartition> partitions = consumer.topicPartitions(topic);
    assertThat(partitions).hasSize(1);
    return partitions.iterator().next();
  }

  @Test
  void topicPartitionsNamesThem() {
    PullConsumer consumer = consumer(kit.group());
    String topic = kit.topic(3);

    assertThat(consumer.topicPartitions(topic))
        .hasSize(3)
        .allMatch(each -> each.getTopic().equals(topic));
    assertThatThrownBy(() -> consumer.topicPartitions("nowhere"))
        .isInstanceOf(OMSDestinationException.class)
        .hasMessageContaining("nowhere");
  }

  @Test
  void seekChoosesWhereAnAssignedPartitionIsRead() {
    String topic = kit.topic(1);
    Producer producer = kit.producer();
    Kit.send(producer, topic, "m0", "m1", "m2");
    PullConsumer consumer = consumer(kit.group());
    TopicPartition partition = only(consumer, topic);

    consumer.assign(List.of(partition));
    assertThat(poll(consumer, 3)).containsExactly("m0", "m1", "m2");
    consumer.seek(partition, 1);
    assertThat(poll(consumer, 2)).containsExactly("m1", "m2");
    consumer.seekToBeginning(partition);
    assertThat(poll(consumer, 3)).containsExactly("m0", "m1", "m2");
    consumer.seekToBeginning(partition);
    consumer.seekToEnd(partition);
    assertNothingComes(consumer);
    Kit.send(producer, topic, "m3");
    assertThat(poll(consumer, 1)).containsExactly("m3");
    assertThatThrownBy(() -> consumer.seek(partition, 100))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("100");
  }

  @Test
  void pauseAndResumeHoldAPartitionBack() {
    String topic = kit.topic(1);
    PullConsumer consumer = consumer(kit.group());
    List<TopicPartition> partition = List.of(only(consumer, topic));
    consumer.assign(partition);

    consumer.pause(partition);
    Kit.send(kit.producer(), topic, "held back");
    assertNothingComes(consumer);
    consumer.resume(partition);

    assertThat(poll(consumer, 1)).containsExactly("held back");
  }

  @Test
  void commitSyncLetsTheNextOneOfTheGroupGoOn() {
    String topic = kit.topic(1);
    Producer producer = kit.producer();
    Kit.send(producer, topic, "m0", "m1");
    Properties group = kit.group();
    PullConsumer first = consumer(group);
    TopicPartition partition = only(first, topic);
    first.assign(List.of(partition));
    poll(first, 2);

    PullConsumer second = consumer(group);

    first.commitSync();

    assertThat(second.committed(partition)).isEqualTo(first.committed(partition)).isEqualTo(2);
    first.shutdown();
    Kit.send(producer, topic, "m2");
    second.assign(List.of(partition));
    assertThat(poll(second, 1)).containsExactly("m2");
  }

  @Test
  void offsetForTimestampFindsTheFirstMessageSinceThen() throws Exception {
    String topic = kit.topic(1);
    Producer producer = kit.producer();
    Kit.send(producer, topic, "old");
    PullConsumer consumer = consumer(kit.group());
    TopicPartition partition = only(consumer, topic);
    consumer.assign(List.of(partition));
    poll(consumer, 1);
    long between = System.currentTimeMillis() + 5;
    await().atMost(Kit.AWAIT_TIMEOUT).until(() -> System.currentTimeMillis() > between + 5);
    Kit.send(producer, topic, "new");

    assertThat(consumer.offsetForTimestamp(partition, 0L)).isZero();
    assertThat(consumer.offsetForTimestamp(partition, between)).isEqualTo(1);
  }

  @Test
  void subscribeSharesPartitionsAndTellsWhichOnes() {
    String topic = kit.topic(2);
    Producer producer = kit.producer();
    for (String tag : List.of("red", "green")) {
      Message message = Kit.message(topic, tag);
      message.setTag(tag);
      producer.send(message);
    }
    List<Set<TopicPartition>> assigned = new CopyOnWriteArrayList<>();
    PullConsumer consumer = kit.accessPoint().createPullConsumer(kit.group());
    consumer.registerAssignedTopicPartitionChangedListener(
        topic,
        (name, all, mine) -> {
          assertThat(name).isEqualTo(topic);
          assigned.add(mine);
        });
    consumer.subscribe(topic, "green");
    kit.started(consumer);

    assertThat(poll(consumer, 1)).containsExactly("green");
    assertThat(assigned).contains(consumer.topicPartitions(topic));

    PullConsumer selecting = kit.accessPoint().createPullConsumer(kit.group());
    selecting.subscribe(topic, MessageSelector.bySql("TAGS = 'red'"));
    kit.started(selecting);
    assertThat(poll(selecting, 1)).containsExactly("red");
  }

  @Test
  void topicPartitionChangesAreTold() {
    String topic = kit.topic(1);
    List<Set<TopicPartition>> changes = new CopyOnWriteArrayList<>();
    PullConsumer consumer = consumer(kit.group());
    consumer.registerTopicPartitionChangedListener(topic, changes::add);

    kit.partitions(topic, 3);

    await()
        .atMost(Kit.AWAIT_TIMEOUT)
        .untilAsserted(
            () -> assertThat(changes).last().satisfies(all -> assertThat(all).hasSize(3)));
  }

  @Test
  void pollWithoutATopicIsAnError() {
    PullConsumer consumer = consumer(kit.group());

    assertThatThrownBy(() -> consumer.poll(1))
        .isInstanceOf(OMSRuntimeException.class)
        .hasMessageContaining("subscribe or assign");
  }
}
