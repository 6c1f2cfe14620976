package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads the value of {@code synchronous_commit} with which PostgreSQL commits each group. */
class SynchronousCommitIT {

  private static final String RECORD_COMMITS =
      """
      create table commits (number serial, setting text);
      create function record_commit() returns trigger language plpgsql as $$ begin
        insert into commits (setting) values (current_setting('synchronous_commit'));
        return null;
      end $$;
      create constraint trigger recorded after insert on mq_group initially deferred
        for each row execute function record_commit()
      """;

  @Test
  void onlyAGroupWithoutADurableBatchCommitsAsynchronously(@TempDir Path directory) {
    String url = PostgresServer.preparedUrlFor(directory);
    Map<String, String> options =
        Map.of(
            "url",
            url + "&options=-c%20synchronous_commit=off",
            "retention-interval-ms",
            "0",
            "write-deadline-ms",
            "60000");
    try (Storage storage =
            new JdbcStorageProvider()
                .open(
                    StorageSettings.defaults(directory).withOptions(options),
                    StorageContext.system());
        Handle administrator = Jdbi.open(url)) {
      PostgresServer.execute(url, RECORD_COMMITS);
      put(storage, Durability.DURABLE).join();

      administrator.begin().execute("lock table commits");
      var _ = put(storage, Durability.WRITTEN);
      String waiting =
          "select count(*) from pg_locks where relation = 'commits'::regclass and not granted";
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> administrator.select(waiting).mapTo(int.class).one() > 0);
      var mixedGroup =
          CompletableFuture.allOf(
              put(storage, Durability.DURABLE), put(storage, Durability.WRITTEN));
      administrator.commit();
      mixedGroup.join();

      assertThat(
              administrator
                  .select("select setting from commits order by number")
                  .mapTo(String.class)
                  .list())
          .containsExactly("on", "off", "on");
    }
  }

  private static CompletableFuture<WriteReceipt> put(Storage storage, Durability durability) {
    Mutation put = new Mutation.Put("rows", Bytes.utf8("key"), Bytes.utf8("value"));
    return storage
        .write(new WriteBatch(List.of(put), Optional.of(durability)))
        .toCompletableFuture();
  }
}
