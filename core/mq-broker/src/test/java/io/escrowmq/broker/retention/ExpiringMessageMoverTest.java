package io.escrowmq.broker.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The blocks of topics that no longer need any. */
final class ExpiringMessageMoverTest {

  private static final QueueId ARCHIVED = new QueueId("archived", 0);
  private static final QueueId LOCAL = new QueueId("local", 0);

  private static final class OneTopicArchive implements ArchiveTier {

    @Override
    public Optional<Duration> defaultMaxAge(String topic) {
      return Optional.of(Duration.ofDays(90)).filter(_ -> topic.equals(ARCHIVED.topic()));
    }

    @Override
    public long localStartOffset(QueueId queue) {
      return 0;
    }
  }

  @Test
  void theEnginesRetentionKeepsTheBlocksOfAnArchivedTopic() {
    try (BlockStorage storage = new BlockStorage(openArchivedStore())) {
      for (QueueId queue : List.of(ARCHIVED, LOCAL)) {
        Mutation append = new Mutation.Append(queue, SampleMessages.indexed(queue, "m", "k", "id"));
        storage.write(WriteBatch.of(append)).toCompletableFuture().join();
        storage.modify(queue, () -> false, writer -> writer.append(1, _ -> true));
      }

      new ExpiringMessageMover(
              storage, QueueReaders.UNKNOWN, _ -> false, _ -> Map.of(), () -> false)
          .keptFrom(Map.of(ARCHIVED, 1L, LOCAL, 1L));

      assertThat(storage.log().bounds(ARCHIVED)).isEqualTo(new QueueBounds(0, 1));
      assertThat(storage.log().bounds(LOCAL)).isEqualTo(new QueueBounds(1, 1));
    }
  }

  private static Storage openArchivedStore() {
    Storage engine =
        InMemoryStorage.open(
            StorageSettings.defaults(Path.of("unused")),
            new StorageContext(new ManualTimeSource(), Disk.real()));
    return new ForwardingStorage(engine) {
      @Override
      public ArchiveTier archive() {
        return new OneTopicArchive();
      }
    };
  }
}
