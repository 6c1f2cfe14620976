package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.testkit.SyncRecorder;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** H2 syncs no commit by itself. */
final class H2SyncTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);

  @Test
  void theStartOfASessionAndADurableWriteAreSynced(@TempDir Path directory)
      throws SQLException, IOException {
    try (H2Store store = new H2Store(directory);
        SyncRecorder syncs = new SyncRecorder(directory);
        Storage storage = store.open()) {
      assertThat(syncs.take()).anyMatch(file -> file.endsWith(".mv.db"));

      H2Store.append(storage, QUEUE, 1);

      assertThat(syncs.take()).anyMatch(file -> file.endsWith(".mv.db"));
    }
  }
}
