package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** A commit whose wait for the synchronous standby is cancelled is not acknowledged. */
@Isolated("all commits of the database wait for a standby")
final class CancelledCommitIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Bytes KEY = Bytes.utf8("k");
  private static final QueueId QUEUE = new QueueId("orders", 0);

  @TempDir Path directory;
  private Map<String, String> options;
  private Handle admin;
  private final Set<Integer> seenSessions = new HashSet<>();

  @BeforeEach
  void connect() {
    String url = PostgresServer.preparedUrlFor(directory);
    admin = Jdbi.open(url);
    admin.execute("create table probe (n int)");
    options =
        Map.of(
            "url",
            url + "&options=-c%20client_min_messages=error",
            "write-deadline-ms",
            "120000",
            "in-doubt-timeout-ms",
            "120000");
  }

  @AfterEach
  void disconnect() {
    setStandbys("");
    admin.close();
  }

  @Test
  void aWriteIsNeitherAcknowledgedNorReadBeforeALaterCommitIsConfirmed() {
    try (Storage storage = open()) {
      loseStandby();
      CompletableFuture<WriteReceipt> receipt = write(storage);

      cancel(awaitWaitingSession());

      int _ = awaitWaitingSession();
      assertThat(receipt).isNotDone();
      assertThatThrownBy(() -> storage.tables().get("t", KEY)).hasMessageContaining("standby");
      setStandbys("");
      assertThat(receipt.join().applied()).isTrue();
      assertThat(storage.tables().get("t", KEY)).isPresent();
      assertThat(storage.log().bounds(QUEUE).max()).isOne();
    }
  }

  @Test
  void aCancelledFirstCommitOfTheNextSessionConfirmsNothing() {
    try (Storage storage = open()) {
      loseStandby();
      CompletableFuture<WriteReceipt> receipt = write(storage);

      admin.execute("select pg_terminate_backend(?)", awaitWaitingSession());
      cancel(awaitWaitingSession());

      int _ = awaitWaitingSession();
      assertThat(receipt).isNotDone();
      setStandbys("");
      await().atMost(TIMEOUT).until(receipt::isDone);
      assertThat(storage.log().bounds(QUEUE).max()).isOne();
    }
  }

  @Test
  void aStatementThatCommitsAutomaticallyFails() {
    try (ReaderPool pool = new ReaderPool(new ConnectionFactory(JdbcOptions.of(options)))) {
      loseStandby();
      CompletableFuture<Integer> inserted =
          CompletableFuture.supplyAsync(
              () -> pool.write(handle -> handle.execute("insert into probe values (1)")),
              Thread::startVirtualThread);

      cancel(awaitWaitingSession());

      assertThatThrownBy(inserted::join).hasMessageContaining("standby");
    }
  }

  private Storage open() {
    return new JdbcStorageProvider()
        .open(StorageSettings.defaults(directory).withOptions(options), StorageContext.system());
  }

  private static CompletableFuture<WriteReceipt> write(Storage storage) {
    return storage
        .write(
            WriteBatch.of(
                new Mutation.Put("t", KEY, KEY),
                new Mutation.Append(QUEUE, SampleMessages.message(QUEUE, "paid"))))
        .toCompletableFuture();
  }

  /** Returns when commits wait, because the database applies the setting in the background. */
  private void loseStandby() {
    setStandbys("absent");
    AtomicBoolean waiting = new AtomicBoolean();
    try (Handle probe = Jdbi.open(options.get("url"))) {
      CompletableFuture<Void> commits =
          CompletableFuture.runAsync(
              () -> {
                while (!waiting.get()) {
                  probe.execute("insert into probe values (0)");
                }
              },
              Thread::startVirtualThread);
      int session = awaitWaitingSession();
      waiting.set(true);
      cancel(session);
      commits.join();
    }
  }

  private void setStandbys(String names) {
    admin.execute("alter system set synchronous_standby_names = '" + names + "'");
    admin.execute("select pg_reload_conf()");
  }

  private void cancel(int session) {
    admin.execute("select pg_cancel_backend(?)", session);
  }

  /** Returns the next session that waits for the standby. */
  private int awaitWaitingSession() {
    return await()
        .atMost(TIMEOUT)
        .until(
            () ->
                admin
                    .select("select pid from pg_stat_activity where wait_event = 'SyncRep'")
                    .mapTo(int.class)
                    .list()
                    .stream()
                    .filter(seenSessions::add)
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }
}
