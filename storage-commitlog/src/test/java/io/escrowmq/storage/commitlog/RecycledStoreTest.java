package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A store whose retention keeps recycling its segments, with and without direct I/O. {@code
 * escrowmq.rounds} sets the number of power cuts.
 */
class RecycledStoreTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final int SEGMENT_BYTES = 64 * 1024;
  private static final int MESSAGES_PER_STEP = 12;
  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 8);

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBackupStaysIntactWhileTheStoreRecyclesItsSegments(boolean directIo) throws IOException {
    try (StorageFixture store = fixture("store", Disk.real(), directIo);
        StorageFixture backup = fixture("backup", Disk.real(), false)) {
      Storage storage = store.open();
      recycle(storage, 4);
      QueueBounds saved = storage.log().bounds(QUEUE);
      assertThat(((Snapshots.OfFiles) storage.snapshots().orElseThrow()).write(backup.directory()))
          .as("hard links")
          .isNotEmpty();

      recycle(storage, 12);
      assertThat(storage.log().bounds(QUEUE).min()).isGreaterThan(saved.max());
      checkMessages(storage, 0);
      checkMessages(store.reopen(), 0);
      assertThat(backup.open().log().bounds(QUEUE)).isEqualTo(saved);
      checkMessages(backup.storage(), saved.max());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void powerCutsLoseNoAcknowledgedMessage(boolean directIo) throws IOException {
    Random random = new Random(Seeds.seed("RecycledStoreTest"));
    FaultyDisk disk = new FaultyDisk(random.nextLong());
    try (StorageFixture store = fixture("store", disk, directIo)) {
      long acknowledged = 0;
      for (int round = 0; round < ROUNDS; round++) {
        Storage storage = store.open();
        checkMessages(storage, acknowledged);
        recycle(storage, 2);
        acknowledged = storage.log().bounds(QUEUE).max();
        FaultyDisk.Call call = random.nextBoolean() ? FaultyDisk.Call.WRITE : FaultyDisk.Call.FORCE;
        disk.fail(call, 1 + random.nextInt(30), FaultyDisk.Repeat.FOREVER);
        acknowledged += writeUntilFailure(storage);
        disk.cutPower();
        store.close();
        disk.restorePower();
        disk.heal();
      }
      checkMessages(store.open(), acknowledged);
    }
  }

  /** Returns the number of acknowledged messages. */
  private static long writeUntilFailure(Storage storage) {
    long acknowledged = 0;
    while (true) {
      long written = write(storage);
      acknowledged += written;
      if (written < MESSAGES_PER_STEP) {
        return acknowledged;
      }
      try {
        storage.maintenance().retain();
      } catch (StorageException failed) {
        return acknowledged;
      }
    }
  }

  private static void recycle(Storage storage, int segments) {
    long wanted = recycled(storage) + segments;
    for (int step = 0; recycled(storage) < wanted; step++) {
      assertThat(step).as("steps without enough recycling").isLessThan(200);
      assertThat(write(storage)).isEqualTo(MESSAGES_PER_STEP);
      storage.maintenance().retain();
    }
  }

  private static long recycled(Storage storage) {
    return storage.maintenance().statistics().getOrDefault("segments-recycled", 0L);
  }

  /** Writes messages without waiting in between. Returns how many were acknowledged. */
  private static long write(Storage storage) {
    long next = storage.log().bounds(QUEUE).max();
    List<CompletableFuture<Boolean>> results = new ArrayList<>();
    for (int i = 0; i < MESSAGES_PER_STEP; i++) {
      Mutation append = new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, body(next + i)));
      results.add(
          storage
              .write(WriteBatch.of(append))
              .handle((_, failure) -> failure == null)
              .toCompletableFuture());
    }
    return results.stream().filter(CompletableFuture::join).count();
  }

  /** All bodies have one length, so that old and new frames lie at the same places of a file. */
  private static String body(long offset) {
    return Long.toString(1_000_000_000 + offset).repeat(400);
  }

  private static void checkMessages(Storage storage, long acknowledged) {
    QueueBounds bounds = storage.log().bounds(QUEUE);
    assertThat(bounds.max()).isGreaterThanOrEqualTo(acknowledged);
    for (long offset = bounds.min(); offset < bounds.max(); offset++) {
      assertThat(storage.log().read(QUEUE, offset, new ReadLimits(1, 1 << 20)).messages())
          .map(SampleMessages::textOf)
          .containsExactly(body(offset));
    }
    storage.maintenance().verify();
  }

  private StorageFixture fixture(String name, Disk disk, boolean directIo) {
    return new StorageFixture(new CommitLogEngine(), directory.resolve(name))
        .disk(disk)
        .settings(settings -> {
          Map<String, String> options = new HashMap<>(settings.options());
          options.put("segment-bytes", Integer.toString(SEGMENT_BYTES));
          options.put("ring-bytes", Integer.toString(1 << 20));
          options.put("retention-interval-ms", "0");
          options.put("direct-io", Boolean.toString(directIo));
          options.put("direct-io-cache-bytes", Integer.toString(1 << 20));
          return settings
              .withOptions(options)
              .withRetention(new RetentionPolicy(Duration.ofDays(1), 3L * SEGMENT_BYTES));
        });
  }
}
