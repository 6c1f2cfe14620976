package io.escrowmq.storage.jdbc;

import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes resume after the writer's connection is lost, although a proxy keeps its session open. */
final class LostSessionIT {
  @TempDir Path directory;

  @Tag("campaign")
  @Test
  void onPostgres() throws IOException {
    writesResume(PostgresServer.urlFor(directory));
  }

  @Tag("mariadb")
  @Test
  void onMariaDb() throws IOException {
    writesResume(MariaDbServer.urlFor(directory));
  }

  @Tag("mysql")
  @Test
  void onMySql() throws IOException {
    writesResume(MySqlServer.urlFor(directory));
  }

  private void writesResume(String url) throws IOException {
    int port = URI.create(url.substring("jdbc:".length())).getPort();
    WriteBatch batch = WriteBatch.of(new Mutation.Put("t", Bytes.utf8("k"), Bytes.EMPTY));
    try (BlackHoleProxy proxy = new BlackHoleProxy(port);
        Storage storage =
            new JdbcStorageProvider()
                .open(
                    StorageSettings.defaults(directory)
                        .withOptions(
                            Map.of("url", url.replace(":" + port + "/", ":" + proxy.port() + "/"))),
                    StorageContext.system())) {
      proxy.vanish();
      proxy.comeBack();

      await()
          .atMost(Duration.ofMinutes(2))
          .ignoreException(CompletionException.class)
          .until(() -> storage.write(batch).toCompletableFuture().join().applied());
    }
  }
}
