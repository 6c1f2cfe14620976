package io.escrowmq.archive;

import static io.escrowmq.archive.ArchiveFixture.ORDERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.DirectoryBucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.RecordBatchPacker;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The features of the commitlog that the in-memory engine lacks: record batches and a disk. */
final class ArchivedCommitLogTest {

  @Test
  void aNearlyFullDiskMovesUnreadRecordBatchesIntoTheArchive(@TempDir Path directory) {
    FaultyDisk disk = new FaultyDisk(1);
    disk.report(12L << 40, 100L << 40);
    Bucket bucket = new DirectoryBucket(directory.resolve("bucket"));
    StorageSettings settings =
        ArchivedStores.settings(directory.resolve("store"), Long.MAX_VALUE, 256 << 10);
    try (ArchivedStorage storage =
        ArchivedStores.open(
            settings,
            new StorageContext(new ManualTimeSource(), disk),
            ArchiveFixture.options(bucket, ObjectLock.Mode.OFF, "*"))) {
      for (int first = 0; first < 600; first += 20) {
        RecordBatchPacker.write(storage, batchFrom(first)).toCompletableFuture().join();
      }
      storage.write(WriteBatch.of(new Mutation.Trim(ORDERS, 5))).toCompletableFuture().join();
      List<Message> sent = ArchiveFixture.readAll(storage, ORDERS);

      ArchivedStores.drain(storage);

      assertThat(storage.archive().localStartOffset(ORDERS)).isGreaterThan(100);
      assertThat(storage.maintenance().stalls()).isPresent();
      assertThat(ArchiveFixture.readAll(storage, ORDERS)).hasSize(595).isEqualTo(sent);
      assertThat(storage.log().at(sent.get(30).position())).contains(sent.get(30));
      assertThat(SearchResult.find(bucket, "k35").messages()).containsExactly(sent.get(30));
      try (MessageBatch batch =
          storage.log().readRecordBatches(ORDERS, 25, new ReadLimits(30, 1 << 20))) {
        assertThat(batch.messages())
            .allMatch(Message::isRecordBatch)
            .map(Message::queueOffset)
            .containsExactly(20L, 40L);
      }
    }
  }

  /**
   * A message stays either because the bucket is away, or because its unread topic is not archived.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFullDiskRefusesSendsAndDeletesNothingThatMustStay(boolean outage, @TempDir Path directory) {
    FaultyDisk disk = new FaultyDisk(1);
    disk.report(50L << 40, 100L << 40);
    FaultyBucket bucket = new FaultyBucket();
    bucket.beforeRequest = outage ? FaultyBucket.OUTAGE : FaultyBucket.NO_FAULT;
    StorageSettings settings = ArchivedStores.settings(directory, Long.MAX_VALUE, 256 << 10);
    ManualTimeSource time = new ManualTimeSource();
    try (ArchivedStorage storage =
        ArchivedStores.open(
            settings,
            new StorageContext(time, disk),
            ArchiveFixture.options(bucket, ObjectLock.Mode.OFF, "orders"))) {
      QueueId oldest = outage ? ArchiveFixture.ORDERS_1 : new QueueId("excluded", 0);
      storage
          .write(
              WriteBatch.of(
                  new Mutation.Append(oldest, SampleMessages.builder(oldest, "").build())))
          .toCompletableFuture()
          .join();
      for (int first = 0; first < 600; first += 20) {
        storage.write(batchFrom(first)).toCompletableFuture().join();
      }
      disk.report(8L << 40, 100L << 40);
      time.advance(ArchiveFixture.MAX_WAIT);
      ArchivedStores.drain(storage);

      assertThat(storage.archive().localStartOffset(ORDERS)).isZero();
      assertThat(ArchiveFixture.readAll(storage, ORDERS)).hasSize(600);
      assertThatThrownBy(() -> storage.write(batchFrom(600)).toCompletableFuture().join())
          .hasCauseInstanceOf(StorageException.Full.class);
    }
  }

  private static WriteBatch batchFrom(int first) {
    return WriteBatch.of(
        IntStream.range(first, first + 20)
            .mapToObj(i ->
                new Mutation.Append(
                    ORDERS, SampleMessages.indexed(ORDERS, text(i), "k" + i, "id" + i)))
            .toArray(Mutation[]::new));
  }

  private static String text(int seed) {
    byte[] bytes = new byte[1000];
    new Random(seed).nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }
}
