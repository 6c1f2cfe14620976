package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the writer's requests to PostgreSQL. */
class RoundTripsIT {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Message MESSAGE = SampleMessages.indexed(QUEUE, "text", "key", "id");
  private static final int GROUPS = 20;

  @TempDir Path directory;

  @Test
  void aGroupOfTransactionsTakesOneRequestAndItsCommit() throws IOException {
    String url = PostgresServer.preparedUrlFor(directory);
    int port = URI.create(url.substring("jdbc:".length())).getPort();
    try (CuttingProxy proxy = new CuttingProxy(port);
        Storage storage = open(url.replace(":" + port + "/", ":" + proxy.port() + "/"))) {
      List<Integer> requests = new ArrayList<>();
      for (int i = 1; i <= GROUPS; i++) {
        Bytes key = Bytes.utf8("k" + i);
        WriteBatch batch =
            WriteBatch.of(
                new Mutation.Require("kit", key, Mutation.Require.ABSENT),
                new Mutation.Put("kit", key, key),
                new Mutation.Hold(new HoldId(1, i), QUEUE, MESSAGE, HoldKind.TRANSACTION, 1, key),
                new Mutation.Release(new HoldId(1, i - 1)),
                new Mutation.Append(QUEUE, MESSAGE));
        int before = proxy.requests();
        storage.write(batch).toCompletableFuture().join();
        requests.add(proxy.requests() - before);
      }

      // Some groups coincide with a check of the host or with the start of a reader.
      assertThat(Collections.min(requests)).isEqualTo(2);
      assertThat(storage.log().bounds(QUEUE).max()).isEqualTo(2 * GROUPS - 1);
    }
  }

  private Storage open(String url) {
    Map<String, String> options = new DatabaseEngine(_ -> url, Map.of()).options(directory);
    return new JdbcStorageProvider()
        .open(StorageSettings.defaults(directory).withOptions(options), StorageContext.system());
  }
}
