package io.escrowmq.server.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.ThreadScheduler;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.LinkComponents;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BrokerInspectionTest {

  /** A group that one broker omits would be missing from the cluster's sum. */
  @Test
  void everyGroupOfAWideOutageIsReported() {
    ManualTimeSource time = new ManualTimeSource();
    List<String> groups = IntStream.range(0, 30).mapToObj(it -> "ledger-" + it).toList();
    try (InMemoryStorage storage =
            InMemoryStorage.openInline(
                StorageSettings.defaults(Path.of("unused")),
                new StorageContext(time, Disk.real()));
        MessageBroker broker =
            MessageBroker.start(
                BrokerSettings.DEFAULT,
                storage,
                workers -> new BrokerRuntime(time, new ThreadScheduler(), workers),
                LinkComponents::newEngine)) {
      broker.topics().createOrUpdate(TopicConfig.of("payments", 1));
      broker
          .sending()
          .send(new SendRequestBuilder("payments").contents("", ByteBuffer.allocate(1)).build())
          .toCompletableFuture()
          .join();
      for (String group : groups) {
        BrokerAdmin.of(broker).groups().ensureExists(group);
        broker.operations().groups().progress().move(group, Map.of(new QueueId("payments", 0), 0L));
        BrokerAdmin.of(broker).groups().setPaused(group, true);
      }

      NodeHealth health = new NodeHealth(true, "", "", StorageHealth.UP, Map.of());

      Overview overview =
          BrokerInspection.of(broker, health, List.of(), time.nowMs(), Optional.empty());

      assertThat(overview.findings())
          .filteredOn(it -> it.code() == Finding.Code.GROUP_PAUSED)
          .extracting(Finding::subject)
          .containsExactlyInAnyOrderElementsOf(groups);
    }
  }
}
