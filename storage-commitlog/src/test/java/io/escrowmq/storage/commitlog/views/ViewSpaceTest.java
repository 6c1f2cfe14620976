package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import io.escrowmq.storage.commitlog.CommitLogEngine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The views give back the space of deleted messages and rows. */
class ViewSpaceTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final int MESSAGES = 6_000;
  private static final int ROW_BYTES = 64 << 10;

  @TempDir Path directory;

  @Test
  void retentionDeletesTheIndexRowsOfDeletedMessagesOnly() {
    QueueBounds bounds;
    Path views;
    try (StorageFixture store =
        new StorageFixture(new CommitLogEngine(), directory)
            .settings(settings ->
                settings
                    .withOptions(
                        Map.of(
                            "segment-bytes",
                            "65536",
                            "ring-bytes",
                            "1048576",
                            "retention-interval-ms",
                            "0"))
                    .withRetention(new RetentionPolicy(Duration.ofDays(1), 128 << 10)))) {
      fill(store.open());
      store.storage().maintenance().retain();
      Storage storage = store.reopen();
      bounds = storage.log().bounds(QUEUE);
      assertThat(bounds.size()).isBetween(200L, MESSAGES / 4L);
      for (long offset = bounds.min(); offset < bounds.max(); offset++) {
        var query =
            new MessageIndex.Query(
                "orders",
                MessageIndex.Field.KEY,
                "k" + offset,
                0,
                Long.MAX_VALUE,
                2,
                Optional.empty());
        assertThat(storage.index().find(query).messages())
            .map(SampleMessages::textOf)
            .containsExactly("m" + offset);
      }
      views = store.directory().resolve("views");
    }
    try (ViewStore store = ViewStore.open(views)) {
      assertThat(rowsOf(store, ViewFamily.BLOCKS))
          .isEqualTo(MESSAGES / IndexBlock.ENTRIES - bounds.min() / IndexBlock.ENTRIES + 1);
      assertThat(rowsOf(store, ViewFamily.KEYS))
          .as("a key and an id for each message")
          .isLessThanOrEqualTo(2 * bounds.size());
    }
  }

  @Test
  void deletedRowsAreCompactedAwayWithoutAFlush() throws IOException {
    try (ViewStore store = ViewStore.open(directory)) {
      ViewWriteBatch batch = store.newWriteBatch();
      byte[] value = new byte[ROW_BYTES];
      new Random(1).nextBytes(value);
      for (byte key = 0; key < 20; key++) {
        batch.put(ViewFamily.ROWS, new byte[] {key}, value);
      }
      batch.write();
      store.flushNow();
      for (byte key = 2; key < 20; key++) {
        batch.delete(ViewFamily.ROWS, new byte[] {key});
      }
      batch.write();
      store.flushNow();
      batch.delete(ViewFamily.ROWS, new byte[] {0});
      batch.write();

      store.deletedRowCompaction(1L << 30).run();
      assertThat(store.fileBytes())
          .as("too little for a large store")
          .isGreaterThan(20L * ROW_BYTES);
      store.deletedRowCompaction(1L << 20).run();
      assertThat(store.fileBytes()).isLessThan(3L * ROW_BYTES);
    }
    try (ViewStore store = ViewStore.open(directory)) {
      assertThat(rowsOf(store, ViewFamily.ROWS)).as("the rows of the last checkpoint").isEqualTo(2);
    }
  }

  private static void fill(Storage storage) {
    for (int first = 0; first < MESSAGES; first += 100) {
      List<Mutation> appends = new ArrayList<>();
      for (int n = first; n < first + 100; n++) {
        appends.add(
            new Mutation.Append(QUEUE, SampleMessages.indexed(QUEUE, "m" + n, "k" + n, "u" + n)));
      }
      storage.write(WriteBatch.builder().addAll(appends).build()).toCompletableFuture().join();
    }
  }

  private static long rowsOf(ViewStore store, ViewFamily family) {
    long[] rows = new long[1];
    store.scan(family, new byte[0], (_, _) -> ++rows[0] > 0);
    return rows[0];
  }
}
