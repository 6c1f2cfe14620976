package io.escrowmq.archive;

import static io.escrowmq.archive.ArchiveFixture.MAX_AGE;
import static io.escrowmq.archive.ArchiveFixture.MAX_WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.catalog.ArchiveCatalog;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.catalog.QueueMark;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.archive.s3.S3Server;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.commitlog.CommitLogStorageProvider;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A backlog ten times the size of the local store passes through SeaweedFS. {@code
 * -Descrowmq.megabytes=20000} sets the backlog's size.
 */
@Tag("campaign")
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class ArchiveBacklogIT {

  private static final long BACKLOG_BYTES = Long.getLong("escrowmq.megabytes", 2000) << 20;
  private static final long LOCAL_BYTES = BACKLOG_BYTES / 10;
  private static final int QUEUES = 8;
  private static final int BODY_BYTES = 4096;
  private static final int BATCH_MESSAGES = 128;
  private static final TimeSource TIME = TimeSource.system();

  @TempDir private Path directory;

  @Test
  void aBacklogLargerThanTheStoreIsReadBackEqual() throws IOException {
    try (S3Server server = S3Server.seaweedFs(directory, false);
        ArchivedStorage storage =
            ArchivedStores.open(
                ArchivedStores.settings(directory.resolve("store"), LOCAL_BYTES / 4, 16 << 20),
                StorageContext.system(),
                new ArchiveOptions(
                    "test:",
                    server::bucket,
                    new TopicSelector(List.of("*")),
                    MAX_AGE,
                    MAX_WAIT,
                    ObjectLock.Mode.OFF,
                    32 << 20,
                    64 << 20,
                    0))) {
      storage.start(_ -> TopicRule.DEFAULT);
      long perQueue = BACKLOG_BYTES / BODY_BYTES / QUEUES / BATCH_MESSAGES * BATCH_MESSAGES;
      long startMs = TIME.steadyMs();
      long peakBytes = send(storage, perQueue);
      long sentMs = TIME.steadyMs();
      IntStream.range(0, QUEUES)
          .mapToObj(it ->
              CompletableFuture.runAsync(
                  () -> read(storage, new QueueId("orders", it), perQueue),
                  Thread::startVirtualThread))
          .toList()
          .forEach(CompletableFuture::join);
      long uploaded = statistic(storage, "archive-uploaded-bytes-total");
      long fetched = statistic(storage, "archive-fetched-bytes-total");
      System.out.printf(
          "archive: %s MiB sent in %s ms, read in %s ms;"
              + " MiB local at most %s, uploaded %s, fetched %s%n",
          BACKLOG_BYTES >> 20,
          sentMs - startMs,
          TIME.steadyMs() - sentMs,
          peakBytes >> 20,
          uploaded >> 20,
          fetched >> 20);
      assertThat(fetched).isBetween(uploaded / 2, uploaded * 12 / 10);
    }
  }

  @Test
  void aMillionObjectRowsOpenAgain() {
    StorageSettings settings = ArchivedStores.settings(directory, Long.MAX_VALUE, 16 << 20);
    try (Storage engine = new CommitLogStorageProvider().open(settings, StorageContext.system())) {
      ArchiveCatalog catalog = ArchiveCatalog.open(engine, _ -> true, () -> 1);
      for (int batch = 0; batch < 1000; batch++) {
        TopicRow topic = catalog.topic("orders");
        List<Mutation> rows = new ArrayList<>();
        while (rows.size() < 1000) {
          long number = topic.nextNumber();
          ObjectRow row =
              new ObjectRow(
                  new ObjectName(number, 1, 1),
                  "",
                  1,
                  Bytes.wrap(new byte[32]),
                  0,
                  0,
                  0,
                  ObjectRow.IN_USE,
                  Map.of(0, new QueueMark(number + 1, 0)));
          rows.add(row.put("orders"));
          topic = topic.with(row);
        }
        catalog.update(catalog.topic("orders"), topic, rows);
      }
    }
    long startMs = TIME.steadyMs();
    try (ArchivedStorage storage =
        ArchivedStores.open(
            settings,
            StorageContext.system(),
            ArchiveFixture.options(new FaultyBucket(), ObjectLock.Mode.OFF, "*"))) {
      System.out.println(
          "archive: start with a million rows in ms: " + (TIME.steadyMs() - startMs));
      assertThat(statistic(storage, "archive-objects")).isEqualTo(1_000_000);
    }
  }

  /** Waits while the store is at 90 % of its space, where a full disk would refuse sends. */
  private static long send(Storage storage, long perQueue) {
    long peakBytes = 0;
    for (long first = 0; first < perQueue; first += BATCH_MESSAGES) {
      for (int number = 0; number < QUEUES; number++) {
        QueueId queue = new QueueId("orders", number);
        WriteBatch.Builder batch = WriteBatch.builder();
        LongStream.range(first, first + BATCH_MESSAGES)
            .forEach(offset -> batch.add(new Mutation.Append(queue, message(queue, offset))));
        storage.write(batch.build()).toCompletableFuture().join();
      }
      peakBytes = Math.max(peakBytes, statistic(storage, "used-bytes"));
      await()
          .pollInSameThread()
          .pollDelay(Duration.ZERO)
          .atMost(Duration.ofMinutes(10))
          .until(() -> statistic(storage, "used-bytes") < LOCAL_BYTES * 9 / 10);
    }
    return peakBytes;
  }

  private static void read(Storage storage, QueueId queue, long count) {
    long offset = 0;
    while (offset < count) {
      try (MessageBatch batch = storage.log().read(queue, offset, new ReadLimits(256, 1 << 20))) {
        assertThat(batch.messages()).isNotEmpty();
        for (Message message : batch.messages()) {
          assertThat(message)
              .isEqualTo(
                  message(queue, offset)
                      .stamped(offset, message.position(), message.storeTimeMs()));
          offset++;
        }
      } catch (StorageException e) {
        // A consumer repeats a read that is slower than two seconds.
        assertThat(e).hasMessageContaining("has not answered");
        LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
      }
    }
  }

  /** A quarter of the body is random. */
  private static Message message(QueueId queue, long offset) {
    byte[] random = new byte[BODY_BYTES / 4];
    new SplittableRandom(offset * QUEUES + queue.queue()).nextBytes(random);
    return SampleMessages.builder(queue, "").body(Arrays.copyOf(random, BODY_BYTES)).build();
  }

  private static long statistic(Storage storage, String name) {
    return storage.maintenance().statistics().get(name);
  }
}
