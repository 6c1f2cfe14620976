package io.escrowmq.node;

import static io.escrowmq.node.LinkedNodes.TIMEOUT;
import static io.escrowmq.node.LinkedNodes.bounds;
import static io.escrowmq.node.LinkedNodes.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.archive.ArchiveAdmin;
import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.ArchivedTopic;
import io.escrowmq.archive.TopicSelector;
import io.escrowmq.archive.bucket.DirectoryBucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.RetentionRules;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose disk fills while its bucket is unavailable. */
final class ArchiveOutageIT {

  private static final String ARCHIVED = "payments";
  private static final String LOCAL = "metrics";
  private static final int MESSAGES = 20;

  @TempDir Path directory;

  @Test
  void deletingUnreadMessagesSparesThoseThatWaitForTheirUpload() throws Exception {
    // A file in place of the bucket's parent directory makes every request fail.
    Path mount = Files.createFile(directory.resolve("mount"));
    FaultyDisk disk = new FaultyDisk(1);
    try (LinkedNodes nodes = new LinkedNodes()) {
      EscrowNode node =
          nodes.start(
              settings(mount.resolve("bucket")),
              new StorageContext(TimeSource.system(), disk),
              ARCHIVED,
              LOCAL);
      for (String topic : List.of(LOCAL, ARCHIVED)) {
        IntStream.range(0, MESSAGES).forEach(_ -> send(node, topic, new byte[200_000]).join());
      }

      disk.report(8L << 30, 100L << 30);
      await()
          .atMost(TIMEOUT)
          .until(() ->
              node.health().storage().state() == StorageHealth.State.FULL
                  && bounds(node, LOCAL).min() > 0);
      assertThatThrownBy(() -> send(node, ARCHIVED, new byte[1]).join())
          .hasCauseInstanceOf(BrokerException.class);
      ArchiveAdmin archive = node.archives().values().iterator().next();
      assertThat(archive.topics()).map(ArchivedTopic::messages).containsExactly(0L);

      Files.delete(mount);
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(archive.topics())
                  .map(ArchivedTopic::messages)
                  .containsExactly((long) MESSAGES));
      assertThat(bounds(node, ARCHIVED)).isEqualTo(new QueueBounds(0, MESSAGES));
    }
  }

  private NodeSettings settings(Path bucket) {
    ArchiveOptions archive =
        new ArchiveOptions(
            "test:",
            () -> new DirectoryBucket(bucket),
            new TopicSelector(List.of(ARCHIVED)),
            Duration.ofDays(90),
            Duration.ZERO,
            ObjectLock.Mode.OFF,
            1 << 20,
            16 << 20,
            0,
            false);
    return LinkedNodes.settings(
            directory.resolve("store"), LinkedNodes.SMALL_SEGMENTS, Optional.of(archive))
        .withBroker(
            BrokerSettings.DEFAULT.withRetention(
                new RetentionRules(RetentionPolicy.DEFAULT, true)));
  }
}
