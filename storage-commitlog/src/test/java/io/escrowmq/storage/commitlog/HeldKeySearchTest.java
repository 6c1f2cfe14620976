package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HeldKeySearchTest {

  private static final QueueId QUEUE = new QueueId("t", 0);

  @TempDir Path directory;

  @Test
  void pagesMergeStoredAndBufferedHolds() {
    try (StorageFixture fixture = new StorageFixture(new CommitLogEngine(), directory)) {
      hold(fixture.open(), 2, 3, 4, 6, 8, 13);
      Storage storage = fixture.reopen();
      hold(storage, 1, 5, 7, 9, 10, 11, 15);
      for (int limit = 1; limit < 10; limit++) {
        List<Long> found = new ArrayList<>();
        Optional<HoldId> after = Optional.empty();
        do {
          Escrow.Matches page = storage.escrow().withKey(HoldKind.DELAY, "odd", after, limit);
          assertThat(page.holds()).hasSizeLessThanOrEqualTo(limit);
          page.holds().forEach(it -> found.add(it.id().low()));
          after = page.next();
        } while (after.isPresent());
        assertThat(found).as("limit %d", limit).containsExactly(1L, 3L, 5L, 7L, 9L, 11L, 13L, 15L);
      }
    }
  }

  private static void hold(Storage storage, int... ids) {
    WriteBatch.Builder batch = WriteBatch.builder();
    for (int id : ids) {
      batch.add(
          new Mutation.Hold(
              new HoldId(0, id),
              QUEUE,
              SampleMessages.indexed(QUEUE, "text", id % 2 == 0 ? "even" : "odd", ""),
              HoldKind.DELAY,
              Mutation.Hold.NEVER,
              Bytes.EMPTY));
    }
    storage.write(batch.build()).toCompletableFuture().join();
  }
}
