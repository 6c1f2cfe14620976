package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Has its own PostgreSQL, because the shared one runs no autovacuum. */
@Tag("campaign")
final class PostgresAutovacuumIT {

  private static final QueueId ORDERS = new QueueId("orders", 0);

  /** Leaves dead rows in the first bucket's TOAST table, whose vacuum pauses after every page. */
  private static final String START_SLOW_VACUUM =
      """
      alter table mq_message_b0 alter body set storage external,
        set (toast.autovacuum_vacuum_cost_delay = 100, toast.autovacuum_vacuum_cost_limit = 1);
      update mq_message_b0 set body = repeat('x', 2000000)::bytea;
      update mq_message_b0 set body = ''
      """;

  private static final String IS_VACUUMING =
      "select count(*) > 0 from pg_stat_progress_vacuum join pg_class on relid = reltoastrelid where relname = 'mq_message_b0'";

  @Test
  void aRunningAutovacuumDoesNotKeepAnExpiredBucket(@TempDir Path directory) throws Exception {
    try (EmbeddedPostgres server =
            EmbeddedPostgres.builder()
                .setPGStartupWait(Duration.ofMinutes(1))
                .setServerConfig("autovacuum_naptime", "1")
                .start();
        StorageFixture fixture =
            new StorageFixture(
                new DatabaseEngine(_ -> url(server), Map.of("bucket-bytes", "65536")), directory);
        Handle handle = Jdbi.open(url(server))) {
      Storage storage = fixture.open();
      Message message = SampleMessages.builder(ORDERS, "").body(new byte[16 << 10]).build();
      for (int i = 0; i < 20; i++) {
        storage
            .write(WriteBatch.of(new Mutation.Append(ORDERS, message)))
            .toCompletableFuture()
            .join();
      }
      PostgresServer.execute(url(server), START_SLOW_VACUUM);
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> handle.select(IS_VACUUMING).mapTo(boolean.class).one());

      fixture.time().advance(RetentionPolicy.DEFAULT.maxAge().plusMinutes(1));
      storage.maintenance().retain();
      assertThat(handle.select("select min(bucket_no) from mq_bucket").mapTo(int.class).one())
          .isPositive();
    }
  }

  private static String url(EmbeddedPostgres server) {
    return server.getJdbcUrl("postgres", "postgres") + "&connectTimeout=60&loginTimeout=60";
  }
}
