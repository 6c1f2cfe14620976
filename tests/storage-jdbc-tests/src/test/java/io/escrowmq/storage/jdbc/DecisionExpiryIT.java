package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Expired decisions are deleted concurrently with the writer's commits. */
final class DecisionExpiryIT {
  private static final QueueId ORDERS = new QueueId("orders", 0);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String BLOCKED =
      "select count(*) > 0 from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid))";

  @Test
  void aBlockedExpiryDelaysNoSendAndKeepsTheNewDecisionOfAReusedId(@TempDir Path directory) {
    try (StorageFixture fixture = new StorageFixture(DatabaseEngine.preparedPostgres(), directory);
        Handle other = Jdbi.open(PostgresServer.urlFor(directory))) {
      Storage storage = fixture.open();
      String insert = "insert into mq_decision values (md5(?)::uuid, 2, -1, -1, ?)";
      other.execute(insert, "expired", 1);
      other.execute(insert, "reused", 2);
      other.begin();
      other.execute("delete from mq_decision where decided_ms = 2");
      other.execute(insert, "reused", fixture.time().nowMs());

      CompletableFuture<Void> retention = CompletableFuture.runAsync(storage.maintenance()::retain);
      await().atMost(TIMEOUT).until(() -> other.select(BLOCKED).mapTo(boolean.class).one());
      Mutation send = new Mutation.Append(ORDERS, SampleMessages.message(ORDERS, "meanwhile"));
      assertThat(storage.write(WriteBatch.of(send))).succeedsWithin(TIMEOUT);
      other.commit();

      assertThat(retention).succeedsWithin(TIMEOUT);
      assertThat(other.select("select decided_ms from mq_decision").mapTo(long.class).list())
          .containsExactly(fixture.time().nowMs());
    }
  }
}
