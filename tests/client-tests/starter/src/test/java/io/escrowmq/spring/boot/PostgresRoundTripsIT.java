package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.TestServer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.jdbc.PgConnection;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.StatementCallback;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Outbox and inbox rows that wait for the commit give the results of rows that do not. */
@ExtendWith(TestServer.class)
final class PostgresRoundTripsIT {
  private static final String COPY_ROW =
      """
      insert into escrow_outbox (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body)
      select nonce / 2, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body
      from escrow_outbox where id = lastval()
      """;

  private final TestServer.Running running;
  private RoundTripsApplication app;

  PostgresRoundTripsIT(TestServer.Running running) {
    this.running = running;
  }

  private void start(String name, String urlOptions, String... settings) {
    String schema = "trips_" + name;
    app =
        new RoundTripsApplication(
            running, schema, running.postgres().url(schema) + urlOptions, settings);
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
            it -> it.getMetaData().getSchemas(),
            it -> it.createArrayOf("int", new Integer[] {1}).getResultSet(),
            it -> {
              it.createStatement().execute("declare own cursor for select 1");
              ResultSet cursors = it.createStatement().executeQuery("select 'own'::refcursor");
              assertThat(cursors.next()).isTrue();
              return (ResultSet) cursors.getObject(1);
            });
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

  @Test
  void aRefusedRowFailsTheCommitAndThenTheSend() {
    start("refused", "");
    app.sql.execute("alter table escrow_outbox add check (body <> 'refused')");

    assertThatThrownBy(() -> app.inTransaction(() -> bookAndSend(1, "refused")))
        .isInstanceOf(DataIntegrityViolationException.class)
        .hasMessageContaining("deferred row");
    assertThatThrownBy(() -> app.inTransaction(() -> bookAndSend(2, "refused")))
        .isInstanceOf(SendFailedException.class);

    assertThat(app.bookings()).isEmpty();
  }

  @Test
  void aDuplicateThatLooksNewIsRolledBackAndAcknowledged() {
    start("duplicate", "");
    List<String> calls = new CopyOnWriteArrayList<>();
    app.onMessage(calls::add);

    sendTwice("paid");

    assertThat(app.received()).containsExactly("paid");
    assertThat(calls).as("the row has waited for the commit").hasSize(2);
    assertThat(app.failures).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aMessageThatMayHaveBeenDeliveredIsLookedUpFirst() {
    start("redelivered", "");
    List<String> calls = new CopyOnWriteArrayList<>();
    app.onMessage(calls::add);

    app.whilePaused(() -> sendTwice("waiting"));
    assertThat(app.received()).containsExactly("waiting");
    app.inTransaction(() -> {
      app.send("restored");
      app.sql.update(
          "update escrow_outbox set created_at_ms = created_at_ms - 60000 where id = lastval()");
      app.sql.update(COPY_ROW);
    });

    assertThat(app.received()).containsExactlyInAnyOrder("waiting", "restored");
    assertThat(calls).containsExactly("waiting", "restored");
  }

  @Test
  @Tag("campaign")
  void aMethodThatRefusesADuplicateHasNotFailed() {
    start("refusing", "");
    app.onMessage(_ -> app.book(1));

    sendTwice("paid");

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.failures).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aDuplicateBeginsNoOtherTransaction() {
    start("suspending", "");
    app.onMessage(_ -> app.inTransaction(() -> app.book(app.bookings().size())));

    sendTwice("paid");

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.bookings()).hasSize(1);
    assertThat(app.failures).isEmpty();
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
              assertThatThrownBy(() -> app.book(2)).isInstanceOf(DataAccessException.class);
            }))
        .hasMessageContaining("cannot commit");

    assertThat(app.bookings()).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aRowNeverCommitsInATableThatNoRelayServes() {
    start("served", "");
    app.sql.execute("create schema trips_unserved");
    app.sql.execute("create table trips_unserved.escrow_outbox (like escrow_outbox including all)");

    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              app.sql.execute("set local search_path = trips_unserved, trips_served");
              bookAndSend(1, "lost");
            }))
        .hasMessageContaining("deferred row");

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
      app.inTransaction(() -> assertThat(countOpenOutboxInserts()).isOne());
    });
    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              app.sql.update("insert into once values (1), (1)");
              app.send("not committed");
            }))
        .isInstanceOf(DuplicateKeyException.class);
    assertThatThrownBy(() -> expired.executeWithoutResult(_ -> app.book(1)))
        .isInstanceOf(TransactionTimedOutException.class);

    assertThat(app.received()).containsExactly("outer");
  }

  @Test
  @Tag("campaign")
  void withAutosaveTheSendReportsARefusal() {
    start("autosave", "&autosave=always");
    assertRefusedAtTheSend();
  }

  @Test
  @Tag("campaign")
  void withoutTheSettingTheSendReportsARefusal() {
    start("unsaved", "", "escrowmq.client.commit.save-round-trips=false");
    assertRefusedAtTheSend();
  }

  @Test
  @Tag("campaign")
  void aDuplicateBeginsNoOtherTransactionAfterACaughtError() {
    start("refunding", "");
    app.onMessage(text -> {
      try {
        app.book(text.length());
      } catch (DuplicateKeyException e) {
        app.inTransaction(() -> app.send("refund"));
        throw e;
      }
    });

    sendTwice("paid");

    app.received(); // a refund would precede the next marker
    assertThat(app.received()).containsExactly("paid");
    assertThat(app.failures).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aListenerThatCatchesTheFailureOfItsOwnCommitIsRetried() {
    start("committing", "");
    app.sql.execute("create table once (id int unique deferrable initially deferred)");
    app.onMessage(_ -> {
      app.book(1);
      if (app.failures.isEmpty()) {
        app.sql.update("insert into once values (1), (1)");
        assertThatThrownBy(() -> onConnection(Connection::commit))
            .isInstanceOf(DuplicateKeyException.class);
      }
    });

    app.inTransaction(() -> app.send("paid"));

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.bookings()).containsExactly(1);
  }

  @Test
  @Tag("campaign")
  void aDuplicateCommitsNothingAfterItsOwnRollback() {
    start("undoing", "");
    app.onMessage(_ -> {
      try {
        app.book(1);
      } catch (DuplicateKeyException e) {
        onConnection(Connection::rollback);
        app.inTransaction(() -> app.book(2));
      }
    });
    sendTwice("paid");

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.bookings()).containsExactly(1);
    assertThat(app.failures).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aDuplicateCannotRepeatItsOwnCommit() {
    start("repeating", "");
    Runnable bookAndCommit =
        () -> {
          app.book(app.bookings().size());
          onConnection(Connection::commit);
        };
    app.onMessage(_ -> {
      try {
        bookAndCommit.run();
      } catch (DataAccessException e) {
        bookAndCommit.run();
      }
    });
    sendTwice("paid");

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.bookings()).hasSize(1);
    assertThat(app.failures).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("campaign")
  void aListenerWhoseCallbackRollsBackIsRetried(boolean saving) {
    start("callback_" + saving, "", "escrowmq.client.commit.save-round-trips=" + saving);
    app.onMessage(_ -> {
      app.book(1);
      if (app.failures.isEmpty()) {
        beforeCommit(() -> onConnection(Connection::rollback));
      }
    });

    app.inTransaction(() -> app.send("paid"));

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.bookings()).containsExactly(1);
    assertThat(app.failures).singleElement().asString().contains("was rolled back");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("campaign")
  void aListenerWhoseCallbackCommitsHasNotFailed(boolean saving) {
    start("early_" + saving, "", "escrowmq.client.commit.save-round-trips=" + saving);
    app.onMessage(_ -> beforeCommit(() -> onConnection(Connection::commit)));

    app.inTransaction(() -> app.send("paid"));

    assertThat(app.received()).containsExactly("paid");
    assertThat(app.failures).isEmpty();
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

  private interface ConnectionAction {
    void run(Connection connection) throws SQLException;
  }

  private void onConnection(ConnectionAction action) {
    app.sql.execute(
        (ConnectionCallback<?>)
            it -> {
              action.run(it);
              return true;
            });
  }

  @Test
  @Tag("campaign")
  void withSimpleQueriesTheSendReportsARefusal() {
    start("simple", "&preferQueryMode=simple");
    assertRefusedAtTheSend();
  }

  private void assertRefusedAtTheSend() {
    app.sql.execute("alter table escrow_outbox add check (body <> 'refused')");
    assertThatThrownBy(() -> app.inTransaction(() -> bookAndSend(1, "refused")))
        .isInstanceOf(SendFailedException.class);
  }

  /** Counts the open transactions that have written the outbox, and wait for their application. */
  private int countOpenOutboxInserts() {
    return app.sql.queryForObject(
        "select count(*) from pg_stat_activity where state = 'idle in transaction'"
            + " and query like 'insert into escrow_outbox %'",
        Integer.class);
  }

  private void bookAndSend(int id, String text) {
    app.book(id);
    app.send(text);
  }

  private void sendTwice(String text) {
    app.inTransaction(() -> {
      app.send(text);
      app.sql.update(COPY_ROW);
    });
  }
}
