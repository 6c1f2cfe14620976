package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageIndex.Field;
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
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Look-ups after a checkpoint with enough keys for packed rows, which the contract kit never has.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LargeKeyIndexTest {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final int MESSAGES = 500;
  private static final int KEYS_PER_MESSAGE = 80;
  private static final int MESSAGES_PER_BATCH = 10;

  @TempDir Path directory;

  @Test
  void idsKeysAndPagesAreFoundAfterARestart() {
    try (StorageFixture fixture = new StorageFixture(new CommitLogEngine(), directory)) {
      Storage written = fixture.open();
      for (int first = 0; first < MESSAGES; first += MESSAGES_PER_BATCH) {
        WriteBatch.Builder batch = WriteBatch.builder();
        IntStream.range(first, first + MESSAGES_PER_BATCH).forEach(i -> batch.add(append(i)));
        written.write(batch.build()).toCompletableFuture().join();
      }
      Storage storage = fixture.reopen();
      for (int i = 0; i < MESSAGES; i += 7) {
        assertThat(find(storage, Field.UNIQUE_ID, id(i))).containsExactly(i);
        assertThat(find(storage, Field.KEY, i + "-3")).containsExactly(i);
      }
      assertThat(find(storage, Field.UNIQUE_ID, id(MESSAGES))).isEmpty();
      assertThat(find(storage, Field.KEY, "all"))
          .isEqualTo(IntStream.range(0, MESSAGES).boxed().toList().reversed());
    }
  }

  private static Mutation append(int number) {
    String keys =
        IntStream.range(0, KEYS_PER_MESSAGE)
            .mapToObj(key -> number + "-" + key)
            .collect(Collectors.joining(" ", "all ", ""));
    return new Mutation.Append(
        QUEUE, SampleMessages.indexed(QUEUE, Integer.toString(number), keys, id(number)));
  }

  /** The ids of a batch form a series. */
  private static String id(int number) {
    return "%030d%02d".formatted(number / MESSAGES_PER_BATCH, number % MESSAGES_PER_BATCH);
  }

  private static List<Integer> find(Storage storage, Field field, String value) {
    List<Integer> found = new ArrayList<>();
    Optional<Bytes> continuation = Optional.empty();
    do {
      MessageIndex.Answer page =
          storage
              .index()
              .find(new MessageIndex.Query("t", field, value, 0, Long.MAX_VALUE, 64, continuation));
      page.messages().forEach(it -> found.add(Integer.valueOf(SampleMessages.textOf(it))));
      continuation = page.continuation();
    } while (continuation.isPresent());
    Set<String> candidates = storage.index().candidateTopics(Set.of("t", "other"), field, value);
    assertThat(candidates).isEqualTo(found.isEmpty() ? Set.of() : Set.of("t"));
    return found;
  }
}
