package io.escrowmq.storage.commitlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that a batch with a deferred sync is eventually synced, whatever else the writer is
 * doing.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PatientBatchTest {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final int ROUNDS = 40;

  @TempDir Path directory;

  @Test
  void theLastOneBehindSeveralGroupsDoesNotKeepTheStoreOpen() throws Exception {
    StorageFixture fixture =
        new StorageFixture(new CommitLogEngine(), directory.resolve("store"))
            .settings(PatientBatchTest::smallGroups);
    long count = 0;
    for (int round = 0; round < ROUNDS; round++) {
      Storage storage = round == 0 ? fixture.open() : fixture.reopen();
      List<CompletionStage<WriteReceipt>> receipts = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        receipts.add(storage.write(append(8_000, i % 2 == 1)));
      }
      receipts.add(storage.write(append(10, true)));
      count += receipts.size();
      storage.close();
      for (CompletionStage<WriteReceipt> receipt : receipts) {
        assertThat(receipt.toCompletableFuture().get(0, TimeUnit.SECONDS).applied()).isTrue();
      }
    }
    assertThat(fixture.reopen().log().bounds(QUEUE).max()).isEqualTo(count);
    fixture.close();
  }

  private static WriteBatch append(int bytes, boolean patient) {
    return WriteBatch.builder()
        .add(new Mutation.Append(QUEUE, SampleMessages.sized(QUEUE, bytes)))
        .patient(patient)
        .build();
  }

  private static StorageSettings smallGroups(StorageSettings settings) {
    Map<String, String> options = new HashMap<>(settings.options());
    options.put("group-bytes", "4096");
    return settings.withOptions(options);
  }
}
