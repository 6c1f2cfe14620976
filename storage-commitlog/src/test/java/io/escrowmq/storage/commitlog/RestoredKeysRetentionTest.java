package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A migration writes old messages in new frames. Their keys live as long as the messages. */
class RestoredKeysRetentionTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);

  @TempDir Path directory;

  @Test
  void deletingTheOldestSegmentsKeepsTheKeysOfTheRemainingMessages() {
    try (StorageFixture fixture = new StorageFixture(new CommitLogEngine(), directory)) {
      fixture.open();
      long pastMs = fixture.time().nowMs() - Duration.ofDays(2).toMillis();
      for (int i = 0; i < 40; i++) {
        Message message = SampleMessages.indexed(QUEUE, "x".repeat(30_000), "k", "u" + i);
        WriteBatch batch =
            WriteBatch.of(
                new Mutation.Restore.Visible(QUEUE, message.stamped(i, i, pastMs + i)),
                new Mutation.Put("progress", Bytes.utf8("orders"), Bytes.utf8("at " + i)));
        assertThat(fixture.storage().write(batch).toCompletableFuture().join().applied()).isTrue();
      }
      RetentionPolicy limited =
          new RetentionPolicy(Duration.ofDays(3), 3 * CommitLogEngine.SEGMENT_BYTES);
      fixture.settings(settings -> settings.withRetention(limited)).restart();
      Storage storage = fixture.storage();

      storage.maintenance().retain();

      int remaining = (int) storage.log().bounds(QUEUE).size();
      assertThat(remaining).isBetween(1, 39);
      MessageIndex.Query byKey =
          new MessageIndex.Query(
              "orders", MessageIndex.Field.KEY, "k", 0, Long.MAX_VALUE, 40, Optional.empty());
      assertThat(storage.index().find(byKey).messages()).hasSize(remaining);
    }
  }
}
