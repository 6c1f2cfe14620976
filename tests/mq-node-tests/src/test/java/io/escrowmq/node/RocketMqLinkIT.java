package io.escrowmq.node;

import static io.escrowmq.node.LinkedNodes.TIMEOUT;
import static io.escrowmq.node.LinkedNodes.address;
import static io.escrowmq.node.LinkedNodes.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.InitialStateRows;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.ThreadScheduler;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.LinkComponents;
import io.escrowmq.links.MigratedQueue;
import io.escrowmq.links.MigrationReceiver;
import io.escrowmq.links.connector.LinkRunner;
import io.escrowmq.links.connector.LinkSettings;
import io.escrowmq.links.connector.RemoteServers;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A link with {@code kind=rocketmq} against a node that serves RocketMQ's protocol. */
final class RocketMqLinkIT {

  private static final String TOPIC = "orders";
  private static final QueueId QUEUE = new QueueId(TOPIC, 0);

  @Test
  void copiesMessagesAndOffsetsAndReleasesTheTopic(@TempDir Path directory) {
    GroupConfig group = GroupConfig.of("warehouse", 1);
    try (LinkedNodes nodes = new LinkedNodes();
        Storage store =
            InMemoryStorage.open(StorageSettings.defaults(directory), StorageContext.system())) {
      EscrowNode old =
          nodes.start(LinkedNodes.settings(directory, Map.of()).withStorageType("memory"), TOPIC);
      old.broker().operations().groups().createOrUpdate(group);
      IntStream.range(0, 3).forEach(_ -> send(old, TOPIC, new byte[1]).join());
      old.broker().offsets().commit(group.name(), QUEUE, 2);
      store
          .write(
              WriteBatch.of(
                  new MigratedQueue(
                          QUEUE,
                          old.broker().identity().name(),
                          0,
                          0,
                          0,
                          0,
                          MessageFingerprint.NONE)
                      .put(),
                  InitialStateRows.topic(TopicConfig.of(TOPIC, 1).closedToSenders()),
                  InitialStateRows.group(group, 0)))
          .toCompletableFuture()
          .join();
      try (MessageBroker broker = startBroker(store)) {
        startLink(old, broker);
        await()
            .atMost(TIMEOUT)
            .untilAsserted(() ->
                assertThat(broker.operations().groups().progress().of(group.name()))
                    .containsEntry(QUEUE, 2L));

        assertThat(broker.links().admin().release("other")).isFalse();
        assertThat(broker.links().admin().release(TOPIC)).isTrue();
        assertThat(
                broker
                    .sending()
                    .send(LinkedNodes.request(TOPIC, "", new byte[1]))
                    .toCompletableFuture()
                    .join()
                    .queueOffset())
            .isEqualTo(3);
        send(old, TOPIC, new byte[1]).join();
        await().atMost(TIMEOUT).until(() -> broker.offsets().bounds(QUEUE).max() == 5);
        assertThat(broker.links().admin().find("old").orElseThrow().problems()).isEmpty();
      }
    }
  }

  @Test
  void reportsANewTopicAndStopsAQueueWhoseOffsetsWereReused(@TempDir Path directory) {
    try (LinkedNodes nodes = new LinkedNodes();
        Storage store =
            InMemoryStorage.open(StorageSettings.defaults(directory), StorageContext.system())) {
      EscrowNode old =
          nodes.start(LinkedNodes.settings(directory, Map.of()).withStorageType("memory"), TOPIC);
      old.broker().topics().createOrUpdate(TopicConfig.of("refunds", 1));
      IntStream.range(0, 3).forEach(_ -> send(old, TOPIC, new byte[1]).join());
      MessageFingerprint lost = new MessageFingerprint(1, 4711);
      store
          .write(
              WriteBatch.builder()
                  .add(
                      new MigratedQueue(QUEUE, old.broker().identity().name(), 0, 2, 0, 0, lost)
                          .put())
                  .add(InitialStateRows.topic(TopicConfig.of(TOPIC, 1).closedToSenders()))
                  .addAll(List.copyOf(MigrationReceiver.omittedTopics(List.of())))
                  .build())
          .toCompletableFuture()
          .join();

      try (MessageBroker broker = startBroker(store)) {
        startLink(old, broker);

        await()
            .atMost(TIMEOUT)
            .untilAsserted(() ->
                assertThat(broker.links().admin().find("old").orElseThrow().problems().toString())
                    .contains("Topic refunds was created", "another message at offset 1"));
        assertThat(broker.offsets().bounds(QUEUE).max()).isZero();
      }
    }
  }

  private static void startLink(EscrowNode old, MessageBroker broker) {
    SiteSettings site =
        new SiteSettings(
            "new",
            "",
            List.of(
                new LinkSettings(
                    "old",
                    LinkSettings.Kind.ROCKETMQ,
                    new RemoteServers(List.of(address(old)), "", "", Optional.empty()),
                    List.of(),
                    List.of(),
                    0,
                    Duration.ZERO)));
    LinkRunner.configure(site, broker);
    LinkRunner.startAll(site, broker, TimeSource.system());
  }

  private static MessageBroker startBroker(Storage store) {
    return MessageBroker.start(
        BrokerSettings.DEFAULT,
        store,
        workers -> new BrokerRuntime(TimeSource.system(), new ThreadScheduler(), workers),
        LinkComponents::newEngine);
  }
}
