package io.escrowmq.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.node.backup.StoreBackup.BackupSource;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StoreBackupTest {

  @Test
  void theProgressOfMessagesStaysCompleteWhileRowsAreCopied(@TempDir Path directory) {
    List<String> reports = new ArrayList<>();
    BackupProgress progress = (step, done, total) -> reports.add(step + " " + done + "/" + total);
    StorageContext context = StorageContext.system();
    QueueId queue = new QueueId("orders", 0);
    try (Storage store = InMemoryStorage.open(StorageSettings.defaults(directory), context)) {
      Mutation message = new Mutation.Append(queue, SampleMessages.message(queue, "m"));
      Mutation row = new Mutation.Put("test", Bytes.utf8("k"), Bytes.EMPTY);
      store.write(WriteBatch.of(message, message, row)).toCompletableFuture().join();
      BackupSource source = new BackupSource("memory", directory, store.snapshots().orElseThrow());
      new StoreBackup(source, directory.resolve("backup"), context, progress, false).run(false);
    }
    assertThat(reports)
        .filteredOn(it -> it.startsWith("MESSAGES"))
        .containsExactly("MESSAGES 0/2", "MESSAGES 1/2", "MESSAGES 2/2", "MESSAGES 2/2");
  }
}
