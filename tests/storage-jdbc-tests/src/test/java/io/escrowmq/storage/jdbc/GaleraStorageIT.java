package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mariadb.DevGalera;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import io.escrowmq.storage.jdbc.writing.DeletedRowVersions;
import io.escrowmq.storage.jdbc.writing.RowQueries;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests Galera's behaviour that the contract kit does not cover: nodes that join, leave and lag.
 */
@Tag("mariadb")
class GaleraStorageIT extends WithoutLocksContract {

  private final DevGalera galera = MariaDbServer.galera();

  @Override
  Map<String, String> options(int server) {
    return DatabaseEngine.galera(server).options(directory);
  }

  @Override
  void endSessions() {
    String sessions = "select id from information_schema.processlist where db = ?";
    try (Handle handle = Jdbi.open(galera.nodeUrl(0))) {
      for (long id :
          handle.select(sessions, PostgresServer.schemaOf(directory)).mapTo(long.class).list()) {
        // Ignore a session that has already ended.
        handle
            .createBatch()
            .add(
                "begin not atomic declare continue handler for 1094 begin end; kill "
                    + id
                    + "; end")
            .execute();
      }
    }
  }

  @Test
  void aReadOnAnotherNodeSeesWhatWasJustAcknowledged() {
    Bytes key = Bytes.utf8("balance");
    try (Storage owner = open(0);
        ReaderPool elsewhere = new ReaderPool(new ConnectionFactory(JdbcOptions.of(options(1))))) {
      JdbcTables rows =
          new JdbcTables(
              elsewhere,
              new RowQueries(
                  elsewhere.connectionFactory().dialect(), "mq_row", new DeletedRowVersions()));
      for (int i = 0; i < 200; i++) {
        Bytes value = Bytes.utf8("v" + i);
        write(owner, new Mutation.Put("kit", key, value));
        assertThat(rows.get("kit", key)).map(TableRow::value).contains(value);
      }
    }
  }

  @Test
  void serversThatLoseTheRaceForTheStoreFindItsOwner() throws InterruptedException {
    open(0).close();
    // Delays inserts until the next half second, so that the servers' first commits conflict.
    MariaDbServer.execute(
        MariaDbServer.galeraUrlFor(directory, 0),
        "create trigger align after insert on mq_group for each row"
            + " set @slept = sleep(0.5 - mod(unix_timestamp(sysdate(6)), 0.5))");
    List<Callable<Storage>> servers = new ArrayList<>();
    for (int node : List.of(0, 1, 2)) {
      servers.add(() -> open(node, Map.of("own-timeout-ms", "0")));
    }
    List<Throwable> failures = new ArrayList<>();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<Storage> opened : threads.invokeAll(servers)) {
        if (opened.state() == Future.State.SUCCESS) {
          opened.resultNow().close();
        } else {
          failures.add(opened.exceptionNow());
        }
      }
    }
    assertThat(failures)
        .hasSize(2)
        .allSatisfy(failure -> assertThat(failure).hasMessageContaining("open in another server"));
  }

  @Test
  void theOwnerGoesOnAtTheNextNodeWhenItsOwnIsKilled() {
    try (Storage owner = open(0)) {
      assertThat(append(owner, "before")).isZero();
      galera.kill(0);
      try {
        assertThat(appendSoon(owner, "without it")).isEqualTo(1);
      } finally {
        galera.restart(0);
      }
    }
    try (Storage again = open(0)) {
      assertThat(append(again, "with it again")).isEqualTo(2);
    }
  }

  /** A node that is cut off still accepts connections, and would return stale data. */
  @Test
  void aNodeThatIsCutOffFromTheOthersIsLeft() {
    Bytes key = Bytes.utf8("balance");
    try (Storage owner = open(0)) {
      write(owner, new Mutation.Put("kit", key, Bytes.utf8("old")));
      isolate(1);
      try {
        assertThat(appendSoon(owner, "elsewhere")).isZero();
        write(owner, new Mutation.Put("kit", key, Bytes.utf8("new")));
        TableRow read =
            await()
                .atMost(SOON)
                .ignoreExceptions()
                .until(() -> owner.tables().get("kit", key).orElseThrow(), _ -> true);
        assertThat(read.value().asUtf8()).isEqualTo("new");
      } finally {
        isolate(0);
        await()
            .atMost(SOON)
            .ignoreExceptions()
            .until(() -> !MariaDbServer.galeraUrlFor(directory, 0).isEmpty());
      }
    }
  }

  private void isolate(int on) {
    MariaDbServer.execute(
        galera.nodeUrl(0), "set global wsrep_provider_options = 'gmcast.isolate=" + on + "'");
  }

  /**
   * Retries a rejected write, as clients do. If a rejected write had been stored, the offset would
   * show it.
   */
  private static long appendSoon(Storage storage, String text) {
    return await().atMost(SOON).ignoreExceptions().until(() -> append(storage, text), _ -> true);
  }
}
