package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.TestServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.jdbc.PgConnection;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.StatementCallback;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingConsumer;

/** Messages wait for the commit, which only an intact transaction passes. */
@ExtendWith(TestServer.class)
final class PostgresCommitIT {

  private final TestServer.Running running;
  private CommitApplication app;

  PostgresCommitIT(TestServer.Running running) {
    this.running = running;
  }

  private void start(String name, String urlOptions) {
    String schema = "commit_" + name;
    app = new CommitApplication(running, schema, running.postgres().url(schema) + urlOptions);
  }

  @AfterEach
  void stop() {
    app.close();
  }

  @Test
  void aRollbackToASavepointDropsAWaitingRowByWhateverWay() {
    start("savepoints", "");
    app.inTransaction(() -> {
      app.send("kept");
      app.sql.execute((ConnectionCallback<?>) this::sendAndUndo);
      app.sql.execute((StatementCallback<?>) it -> sendAndUndo(it.getConnection()));
      app.sql.execute(
          (StatementCallback<?>)
              it -> {
                it.execute("savepoint own");
                app.send("undone by SQL");
                return it.execute("rollback to savepoint own");
              });
      app.sql.execute((ConnectionCallback<?>) it -> sendAndUndo(it.unwrap(PgConnection.class)));
    });

    assertThat(app.received()).containsExactly("kept");
  }

  @Test
  @Tag("campaign")
  void aRollbackOnTheConnectionOfAResultDropsAWaitingRow() {
    start("results", "");
    List<ConnectionCallback<ResultSet>> results =
        List.of(
            it -> it.createStatement().executeQuery("select 1"),
            it -> it.prepareStatement("select 1").executeQuery());
    for (ConnectionCallback<ResultSet> result : results) {
      ConnectionCallback<?> undone =
          it -> sendAndUndo(result.doInConnection(it).getStatement().getConnection());
      app.inTransaction(() -> app.sql.execute(undone));
    }

    assertThat(app.received()).isEmpty();
  }

  private Savepoint sendAndUndo(Connection connection) throws SQLException {
    Savepoint before = connection.setSavepoint();
    app.send("undone");
    connection.rollback(before);
    return before;
  }

  @ParameterizedTest
  @CsvSource({"extended,", "simple, &preferQueryMode=simple", "autosave, &autosave=always"})
  void aRefusedRowFailsTheCommit(String name, String options) {
    start(name, Objects.toString(options, ""));
    app.sql.execute("alter table escrow_outbox add check (body <> 'refused')");

    assertThatThrownBy(() -> app.inTransaction(() -> bookAndSend(1, "refused")))
        .isInstanceOf(SendFailedException.class);
    app.inTransaction(() -> bookAndSend(2, "accepted"));

    assertThat(app.bookings()).containsExactly(2);
    assertThat(app.received()).containsExactly("accepted");
  }

  @Test
  void aSendKeepsTheLastValueAndItsPlaceAmongSavepoints() {
    start("places", "");
    app.sql.execute("create sequence invoice start 5000");
    app.inTransaction(() -> {
      app.sql.execute("select nextval('invoice')");
      app.send("first");
      app.onConnection(it -> {
        it.setSavepoint("own");
        app.send("undone");
        assertThat(app.sql.queryForList("select id from escrow_outbox where body = 'first'"))
            .hasSize(1);
        assertThat(app.sql.queryForObject("select lastval()", Long.class)).isEqualTo(5000);
      });
      app.sql.execute("rollback to savepoint own");
      IntStream.range(0, 20).forEach(it -> app.send("later " + it));
    });

    assertThat(app.received()).hasSize(21).startsWith("first", "later 0").endsWith("later 19");
  }

  @Test
  void aTransactionThatItsOwnCodeRollsBackSendsNothing() {
    start("restarted", "");
    List<Runnable> rollbacks =
        List.of(
            () -> app.onConnection(Connection::rollback),
            () -> app.sql.execute("rollback"),
            () -> app.sql.execute("select 1; rollback"),
            () -> app.onConnection(it -> it.unwrap(PgConnection.class).rollback()));
    for (Runnable rollback : rollbacks) {
      assertThatThrownBy(() ->
              app.inTransaction(() -> {
                app.book(1);
                rollback.run();
                app.send("without its booking");
              }))
          .hasMessageContaining("the database has already ended it");
    }
    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              bookAndSend(2, "committed early");
              app.onConnection(Connection::commit);
              bookAndSend(3, "rolled back");
              throw new IllegalArgumentException("the second part fails");
            }))
        .hasMessage("the second part fails");

    assertThat(app.bookings()).containsExactly(2);
    assertThat(app.received()).containsExactly("committed early");
  }

  @Test
  void aListenerCannotCommitHalfOfItsWork() {
    start("owner", "");
    List<ThrowingConsumer<Connection>> commits =
        List.of(
            Connection::commit,
            it -> it.setAutoCommit(true),
            it -> it.createStatement().execute("COMMIT"),
            it -> it.createStatement().execute("insert into booking values (9); commit;"),
            it ->
                it.createStatement()
                    .executeQuery("select 1")
                    .getStatement()
                    .getConnection()
                    .commit());
    app.onMessage(_ -> {
      app.book(1);
      for (ThrowingConsumer<Connection> commit : commits) {
        assertThatThrownBy(() -> app.onConnection(commit)).hasMessageContaining("must not commit");
      }
      if (app.failures.isEmpty()) {
        throw new IllegalStateException("the first attempt fails");
      }
      app.book(2);
    });
    app.inTransaction(() -> app.send("paid"));

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.bookings()).containsExactly(1, 2);
    assertThat(app.failures).singleElement().asString().contains("the first attempt fails");
  }

  @ParameterizedTest
  @ValueSource(strings = {"driver", "script"})
  void aListenerThatCommitsUnseenAndFailsLeavesADeadLetter(String way) {
    start(way, "");
    app.onMessage(_ -> {
      app.book(1);
      if (way.equals("driver")) {
        app.onConnection(it -> it.unwrap(PgConnection.class).commit());
      } else {
        app.sql.execute("select 1; commit; select 2");
      }
      throw new IllegalStateException("the second half fails");
    });
    app.inTransaction(() -> app.send("paid"));

    // The dead letter blocks its key, so no marker can follow it.
    await()
        .atMost(CommitApplication.AWAIT_TIMEOUT)
        .until(() ->
            running
                .server()
                .get("/api/v1/dead-letters/commit_" + way)
                .contains("a part of the listener"));
    assertThat(app.failures).singleElement().asString().contains("a part of the listener's work");
    assertThat(app.bookings()).containsExactly(1);
  }

  @Test
  @Tag("campaign")
  void aListenerRecoversFromAnInboxStatementWithoutAnAnswer() throws SQLException {
    start("unanswered", "");
    List<Integer> timeouts = new CopyOnWriteArrayList<>();
    app.onMessage(_ -> app.onConnection(it -> timeouts.add(it.getNetworkTimeout())));
    try (Connection other =
            DriverManager.getConnection(running.postgres().url("commit_unanswered"));
        Statement statement = other.createStatement()) {
      other.setAutoCommit(false);
      statement.execute("lock table escrow_inbox");
      app.inTransaction(() -> app.send("paid"));
      await()
          .atMost(CommitApplication.AWAIT_TIMEOUT.multipliedBy(2))
          .until(() -> !app.failures.isEmpty());
    }

    assertThat(app.received()).containsExactly("paid");
    assertThat(timeouts).as("the timeout of the application's statements").containsExactly(0);
  }

  /** The outbox gets a row twice, so the listener takes the duplicate for a first delivery. */
  @ParameterizedTest
  @ValueSource(strings = {"plain", "sending", "savepoint", "failing"})
  void aDuplicateWhoseInboxRowWaitsForTheCommitHasNoEffect(String work) {
    start("twice_" + work, "");
    AtomicInteger calls = new AtomicInteger();
    app.sql.execute("create table effect (id serial)");
    app.onMessage(text -> {
      if (text.equals("paid")) {
        calls.incrementAndGet();
        app.sql.update("insert into effect default values");
        switch (work) {
          case "sending" -> app.send("notice");
          case "savepoint" -> app.onConnection(it -> it.rollback(it.setSavepoint()));
          case "failing" -> app.book(1);
          default -> {}
        }
      }
    });

    app.inTransaction(() -> {
      app.send("paid");
      // Rows from the future pass the test of the relay's delay on a slow machine too.
      app.sql.update("update escrow_outbox set created_at_ms = created_at_ms + 60000");
      app.sql.update(
          """
          insert into escrow_outbox (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body)
          select nonce / 2, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body
          from escrow_outbox where body = 'paid'
          """);
    });

    app.received(); // the next marker follows the listener's own message
    assertThat(app.received())
        .isEqualTo(work.equals("sending") ? List.of("paid", "notice") : List.of("paid"));
    assertThat(calls).as("calls, of which the second was rolled back").hasValue(2);
    assertThat(app.sql.queryForList("select id from effect")).hasSize(1);
    assertThat(app.failures).isEmpty();
  }

  @Test
  void onlyTheStandbyConfirmsACommit() {
    try (DevPostgres server =
        DevPostgres.start(
            Map.of("synchronous_standby_names", "absent", "synchronous_commit", "local"))) {
      app =
          new CommitApplication(running, "commit_standby", server.url("bank") + "&queryTimeout=1");
      CompletableFuture<?> payment =
          CompletableFuture.runAsync(() ->
              app.inTransaction(() -> {
                app.sql.execute("set local synchronous_commit = on");
                bookAndSend(1, "unconfirmed");
              }));
      String cancel =
          "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'"
              + " and clock_timestamp() - query_start > interval '2 s'";
      await("a wait that outlasts the query timeout")
          .atMost(CommitApplication.AWAIT_TIMEOUT)
          .until(() -> payment.isDone() || !app.sql.queryForList(cancel).isEmpty());

      assertThatThrownBy(payment::join).hasMessageContaining("the standby has not confirmed");
      app.close();
    }
  }

  @Test
  @Tag("campaign")
  void theDecisionOfAHalfMessageWaitsForTheStandbyAfterAnUnconfirmedCommit() {
    try (DevPostgres server =
        DevPostgres.start(
            Map.of("synchronous_standby_names", "absent", "synchronous_commit", "local"))) {
      app =
          new CommitApplication(
              running, "commit_half", server.url("bank"), "escrowmq.client.transactions=half");
      CompletableFuture<?> payment =
          CompletableFuture.runAsync(() ->
              app.inTransaction(() -> {
                app.sql.execute("set synchronous_commit = on");
                bookAndSend(1, "unconfirmed");
              }));

      for (String waiter : List.of("the debit", "the decision")) {
        String cancel =
            "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'"
                + " and (pid in (select pid from pg_locks where relation = 'booking'::regclass)) = ?";
        await("the wait of " + waiter)
            .atMost(CommitApplication.AWAIT_TIMEOUT)
            .until(() -> {
              assertThat(payment).isNotDone();
              return !app.sql.queryForList(cancel, waiter.equals("the debit")).isEmpty();
            });
      }

      assertThatThrownBy(payment::join).hasMessageContaining("the standby has not confirmed");
      app.close();
    }
  }

  @Test
  @Tag("campaign")
  void aListenerThatRollsBackAndContinuesIsRetried() {
    start("continuing", "");
    app.onMessage(_ -> {
      app.book(1);
      if (app.failures.isEmpty()) {
        assertThatThrownBy(() -> app.book(1)).isInstanceOf(DuplicateKeyException.class);
        app.sql.execute("rollback");
      }
    });

    app.inTransaction(() -> app.send("paid"));

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.bookings()).containsExactly(1);
    assertThat(app.failures).singleElement().asString().contains("was rolled back");
  }

  @Test
  @Tag("campaign")
  void aCaughtRefusalOfAWaitingRowPreventsTheCommit() {
    start("caught", "");
    app.sql.execute("alter table escrow_outbox add check (body <> 'refused')");

    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              bookAndSend(1, "refused");
              assertThatThrownBy(() -> app.sql.execute("savepoint own"))
                  .isInstanceOf(SendFailedException.class);
            }))
        .hasMessageContaining("cannot commit");

    assertThat(app.bookings()).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aRowNeverCommitsInATableThatNoRelayServes() {
    start("served", "");
    app.sql.execute("create schema commit_unserved");
    app.sql.execute(
        "create table commit_unserved.escrow_outbox (like escrow_outbox including all)");

    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              app.sql.execute("set local search_path = commit_unserved, commit_served");
              bookAndSend(1, "lost");
            }))
        .hasMessageContaining("not written to escrow_outbox");

    assertThat(app.bookings()).isEmpty();
  }

  @Test
  @Tag("campaign")
  void theTransactionKeepsItsOrderItsTimeoutAndTheErrorsOfItsCommit() {
    start("unchanged", "");
    app.sql.execute("create table once (id int unique deferrable initially deferred)");
    TransactionTemplate expired = new TransactionTemplate(app.manager);
    expired.setTimeout(0);

    app.inTransaction(() -> {
      app.send("outer");
      app.inTransaction(() -> app.send("inner"));
    });
    app.inTransaction(() -> {
      app.send("locks its key");
      app.sql.execute("savepoint own");
      app.inTransaction(() -> app.send("does not wait"));
    });
    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              app.sql.update("insert into once values (1), (1)");
              app.send("not committed");
            }))
        .isInstanceOf(DuplicateKeyException.class);
    assertThatThrownBy(() -> expired.executeWithoutResult(_ -> app.book(1)))
        .isInstanceOf(TransactionTimedOutException.class);

    assertThat(app.received())
        .startsWith("inner", "outer")
        .containsOnly("inner", "outer", "locks its key", "does not wait");
  }

  @Test
  void aListenerWhoseCallbackRollsBackIsRetried() {
    start("callback", "");
    app.onMessage(_ -> {
      app.book(1);
      if (app.failures.isEmpty()) {
        beforeCommit(() -> app.onConnection(Connection::rollback));
      }
    });

    app.inTransaction(() -> app.send("paid"));

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.bookings()).containsExactly(1);
    assertThat(app.failures).singleElement().asString().contains("was rolled back");
  }

  private static void beforeCommit(Runnable action) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean readOnly) {
            action.run();
          }
        });
  }

  private void bookAndSend(int id, String text) {
    app.book(id);
    app.send(text);
  }
}
