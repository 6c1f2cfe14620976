package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.ArchiveTopicPolicy;
import io.escrowmq.archive.ArchivedStorage;
import io.escrowmq.archive.TopicSelector;
import io.escrowmq.archive.bucket.DirectoryBucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.ToldReaders;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.engine.TieredIndex;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An archive is turned on for a store whose old messages are in blocks. */
final class ArchivedBlocksTest {
  private static final QueueId WHOLE = new QueueId("payments", 0);
  private static final QueueId WITH_GAPS = new QueueId("once-compacted", 0);
  private static final int MESSAGES = 200;
  private static final int IN_BLOCKS = 190;

  @Test
  void blocksWithoutGapsMoveIntoTheArchive(@TempDir Path directory) {
    ManualTimeSource time = new ManualTimeSource();
    Storage engine =
        InMemoryStorage.open(
            StorageSettings.defaults(directory), new StorageContext(time, Disk.real()));
    BlockStorage before = new BlockStorage(engine);
    fill(before, WHOLE, _ -> true);
    fill(before, WITH_GAPS, it -> it.queueOffset() % 2 == 1);
    List<Message> whole = readAll(before, WHOLE);
    List<Message> withGaps = readAll(before, WITH_GAPS);
    ArchivedStorage archive =
        ArchivedStorage.open(engine, options(directory), "a", time, new Random(1)::nextLong);
    try (BlockStorage storage = new BlockStorage(archive);
        var _ = storage.maintenance().readBy(QueueReaders.UNKNOWN)) {
      storage.queuesWithBlocks().forEach(storage::releaseArchived);
      assertThat(storage.queuesWithBlocks()).hasSize(2);

      archive.start(
          _ -> ArchiveTopicPolicy.DEFAULT,
          (log, queue) -> {
            // Makes the expiry run while only a part of the blocks is uploaded.
            time.advance(Duration.ofMinutes(1));
            return storage.withArchivableBlocks(log, queue);
          });
      await()
          .atMost(Duration.ofMinutes(2))
          .untilAsserted(() ->
              assertThat(archive.admin().topics())
                  .map(it -> (int) it.messages())
                  .containsExactly(MESSAGES - IN_BLOCKS, MESSAGES));
      storage.queuesWithBlocks().forEach(storage::releaseArchived);
      storage.deleteTrimmed(() -> false);

      assertThat(new BlockStorage(archive).queuesWithBlocks())
          .map(BlockQueue::id)
          .containsExactly(WITH_GAPS);
      assertThat(storage.archivedBelow(WHOLE)).isEqualTo(IN_BLOCKS);
      assertThat(readAll(storage, WITH_GAPS)).isEqualTo(withGaps);
      await()
          .atMost(Duration.ofMinutes(2))
          .ignoreExceptionsInstanceOf(StorageException.Unavailable.class)
          .until(() -> readAll(storage, WHOLE).equals(whole));
    }
  }

  @Test
  void blocksThatCompactionMadeBesideTheArchiveAreArchivedWhenItEnds(@TempDir Path directory) {
    ArchivedStorage archive = openArchive(directory, new ManualTimeSource());
    try (BlockStorage storage = new BlockStorage(archive)) {
      fill(storage, WHOLE, _ -> true);
      uploadAll(archive, storage, true);
      uploadAll(archive, storage, false);
      storage.queuesWithBlocks().forEach(storage::releaseArchived);
      assertThat(archive.admin().topics()).map(it -> (int) it.messages()).containsExactly(MESSAGES);
      assertThat(storage.queuesWithBlocks()).isEmpty();
      assertThat(readAll(storage, WHOLE)).hasSize(MESSAGES);
    }
  }

  @Test
  void uploadedBlocksAreSearchedInTheArchiveBeforeTheirRelease(@TempDir Path directory) {
    ArchivedStorage archive = openArchive(directory, new ManualTimeSource());
    try (BlockStorage storage = new BlockStorage(archive)) {
      fill(storage, WHOLE, _ -> true);
      uploadAll(archive, storage, true);
      assertThat(storage.needsArchiveSearch(WHOLE)).isFalse();

      uploadAll(archive, storage, false);

      assertThat(storage.queuesWithBlocks()).hasSize(1);
      assertThat(storage.needsArchiveSearch(WHOLE)).isTrue();
      MessageIndex.Query query =
          new MessageIndex.Query(
              WHOLE.topic(), MessageIndex.Field.KEY, "k7", 0, Long.MAX_VALUE, 9, Optional.empty());
      assertThat(TieredIndex.of(storage).findAll(query).messages())
          .map(Message::queueOffset)
          .containsExactly(7L);
    }
  }

  @Test
  void aDropAlsoDeletesTheBlocksBeforeTheArchivedMessages(@TempDir Path directory) {
    ManualTimeSource time = new ManualTimeSource();
    ArchivedStorage archive = openArchive(directory, time);
    try (BlockStorage storage = new BlockStorage(archive);
        var _ = storage.maintenance().readBy(QueueReaders.UNKNOWN)) {
      fill(storage, WITH_GAPS, it -> it.queueOffset() % 2 == 1);
      uploadAll(archive, storage, false);
      time.advance(Duration.ofDays(10));
      storage.maintenance().retain();
      assertThat(storage.archivedBelow(WITH_GAPS)).isEqualTo(MESSAGES);

      assertThat(archive.admin().drop(WITH_GAPS.topic())).isEqualTo(MESSAGES);
      assertThat(new BlockStorage(archive).log().bounds(WITH_GAPS).size()).isZero();
    }
  }

  @Test
  void expiryAlsoDeletesTheBlocksBeforeTheExpiredMessages(@TempDir Path directory) {
    ManualTimeSource time = new ManualTimeSource();
    ArchivedStorage archive = openArchive(directory, time);
    try (BlockStorage storage = new BlockStorage(archive);
        var _ = storage.maintenance().readBy(new ToldReaders())) {
      fill(storage, WITH_GAPS, it -> it.queueOffset() % 2 == 1);
      uploadAll(archive, storage, false);
      time.advance(Duration.ofDays(91));

      uploadAll(archive, storage, false);

      assertThat(storage.log().bounds(WITH_GAPS).size()).isZero();
    }
  }

  private static ArchivedStorage openArchive(Path directory, ManualTimeSource time) {
    return ArchivedStorage.open(
        InMemoryStorage.open(
            StorageSettings.defaults(directory), new StorageContext(time, Disk.real())),
        options(directory),
        "a",
        time,
        new Random(1)::nextLong);
  }

  private static void uploadAll(ArchivedStorage archive, BlockStorage storage, boolean compacted) {
    BooleanSupplier round =
        archive.startStepped(
            _ -> new ArchiveTopicPolicy(Optional.empty(), compacted), new BrokerBlocks(storage));
    for (boolean more = true; more; ) {
      more = round.getAsBoolean();
    }
  }

  private static ArchiveOptions options(Path bucket) {
    return new ArchiveOptions(
        "test:",
        () -> new DirectoryBucket(bucket),
        new TopicSelector(List.of("*")),
        Duration.ofDays(90),
        Duration.ZERO,
        ObjectLock.Mode.OFF,
        1,
        16 << 20,
        0,
        false);
  }

  private static void fill(BlockStorage storage, QueueId queue, Predicate<Message> kept) {
    for (int i = 0; i < MESSAGES; i++) {
      storage
          .write(
              WriteBatch.of(
                  new Mutation.Append(
                      queue, SampleMessages.indexed(queue, "x".repeat(8000), "k" + i, "id" + i))))
          .toCompletableFuture()
          .join();
    }
    storage.modify(
        queue,
        () -> false,
        writer ->
            writer.trimEngine(
                writer.append(IN_BLOCKS, kept),
                new Mutation.Put("test", Bytes.utf8("k"), Bytes.EMPTY)));
  }

  private static List<Message> readAll(Storage storage, QueueId queue) {
    List<Message> all = new ArrayList<>();
    for (long offset = 0; offset < MESSAGES; offset = all.getLast().queueOffset() + 1) {
      try (MessageBatch batch = storage.log().read(queue, offset, new ReadLimits(32, 1 << 20))) {
        assertThat(batch.messages()).isNotEmpty();
        batch.messages().forEach(it -> all.add(it.copy()));
      }
    }
    return all;
  }
}
