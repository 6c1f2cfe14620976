package io.escrowmq.outbox;

import static io.escrowmq.outbox.OutboxContract.keyed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.PostgresFence;
import io.escrowmq.inbox.checkpoint.CheckpointBroker;
import io.escrowmq.inbox.checkpoint.CheckpointDatabase;
import io.escrowmq.inbox.checkpoint.CheckpointSession;
import io.escrowmq.inbox.checkpoint.Checkpointer;
import io.escrowmq.journal.Journal;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlRoutines;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.ConfirmedCommit;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableOwner;
import io.escrowmq.tables.internal.WorkTransaction;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The libraries on a PostgreSQL that does not answer, or whose synchronous standby is absent. The
 * pool has one session, whose commits wait for the standby after {@link #requireStandby}.
 */
final class SilentDatabaseIT {
  private static final AtomicInteger SCHEMAS = new AtomicInteger();
  private static DevPostgres server;

  private TestDatabase database;
  private DataSource pool;
  private Connection admin;

  @BeforeAll
  static void start() {
    server =
        DevPostgres.start(
            Map.of("synchronous_standby_names", "absent", "synchronous_commit", "local"));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void open() throws SQLException {
    String url = server.url("silent" + SCHEMAS.incrementAndGet());
    admin = DriverManager.getConnection(url);
    Sql.on(admin)
        .update(TableSchema.DEFAULT.script(DatabaseVendor.POSTGRESQL, ApplicationTable.values()));
    database = new TestDatabase(url + "&queryTimeout=2", DatabaseVendor.POSTGRESQL);
    pool = database.pool(Callable::call);
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
    admin.close();
  }

  @Test
  void theRelaySendsNoRowThatTheStandbyMayLack() throws Exception {
    FakeBrokers brokers = new FakeBrokers();
    SteppedRelay relay = new SteppedRelay(database, brokers);
    relay.run(100);
    requireStandby();
    assertUnknownOutcome(start(() -> database.send(keyed("0", "debit"))));

    Future<?> dispatch =
        start(() -> {
          relay.machine.wake();
          relay.step(200);
          return true;
        });
    assertOutlastsTheQueryTimeout(dispatch);
    cancelTheWait();
    dispatch.get();
    assertThat(relay.machine.problem()).contains("standby");
    assertThat(brokers.bodies()).isEmpty();

    database.execute("reset synchronous_commit");
    relay.run(2_000);
    assertThat(brokers.bodies()).containsExactly("debit");
  }

  @Test
  void neitherAMessageNorItsDuplicateIsAcknowledged() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    requireStandby();
    for (int delivery = 0; delivery < 2; delivery++) {
      assertUnknownOutcome(
          start(() ->
              Inbox.create().once(pool, "g", "k", new byte[1], _ -> calls.incrementAndGet())));
    }
    assertThat(calls).hasValue(1);
  }

  @Test
  void theCommitOfARoutinesDuplicateWaitsForTheStandby() throws Exception {
    Sql.on(admin).update(SqlRoutines.script(DatabaseVendor.POSTGRESQL, TableSchema.DEFAULT));
    Sql.on(admin).update("insert into escrow_inbox values ('g', 'k', 1, null)");
    requireStandby();
    Connection connection = database.begin();
    Sql.on(connection).texts("call escrow_inbox_begin_key('g', 'k', null)");
    assertUnknownOutcome(
        start(() ->
            WorkTransaction.run(
                connection, it -> Sql.on(it).update("call escrow_inbox_finish(false)"))));
  }

  @Test
  void aStepIsNotAnswered() throws Exception {
    requireStandby();
    Connection connection = database.begin();
    PostgresFence fence = PostgresFence.ifSupported(connection, Fence.create()).orElseThrow();
    long transaction = fence.claim(connection, "s").orElseThrow();
    Future<?> commit =
        start(() -> {
          fence.insertAndCommit(connection, "s", transaction, new Fence.Row(Fence.State.DONE, "1"));
          return true;
        });
    assertOutlastsTheQueryTimeout(commit);
    assertUnknownOutcome(commit);
  }

  @Test
  void aCheckBackCommitsNoMessage() throws Exception {
    Sql.on(admin).update("insert into escrow_tx (tx_id, state) values ('paid', 'C')");
    requireStandby();
    assertUnknownOutcome(start(() -> Journal.create().hasCommitted(pool, "paid")));
  }

  @Test
  void aCheckpointWithoutAnAnswerFailsAndTheNextOneSucceeds() throws Exception {
    CheckpointBroker broker =
        _ ->
            new CheckpointBroker.Response(CheckpointBroker.Status.ACCEPTED, 0, 0, Optional.empty());
    CheckpointSession session =
        new Checkpointer(
                "g",
                "a",
                "member",
                CheckpointDatabase.of(pool),
                broker,
                () -> new TableOwner("c", "a"),
                () -> 0)
            .newSession();
    server.pause();
    try {
      Future<Boolean> checkpoint = start(session::checkpoint);
      assertThatThrownBy(() -> checkpoint.get(2, TimeUnit.MINUTES))
          .hasRootCauseInstanceOf(SocketTimeoutException.class);
    } finally {
      server.resume();
    }
    assertThat(session.checkpoint()).isTrue();
    assertThat(database.connect().getNetworkTimeout()).isZero();
  }

  @Test
  void theInboxsStatementsHaveATimeoutAndTheWorksHaveNone() throws Exception {
    assertThat(
            WorkTransaction.<Integer, SQLException>run(
                pool, Connection::getNetworkTimeout, () -> {}))
        .isPositive();
    assertThat(
            Inbox.create()
                .once(
                    pool, "g", "k", new byte[1], it -> assertThat(it.getNetworkTimeout()).isZero()))
        .isTrue();
    assertThat(database.connect().getNetworkTimeout()).isZero();
  }

  private void requireStandby() throws SQLException {
    database.execute("set synchronous_commit = on");
  }

  private static <T> Future<T> start(Callable<T> call) {
    FutureTask<T> task = new FutureTask<>(call);
    Thread.startVirtualThread(task);
    return task;
  }

  private static void assertOutlastsTheQueryTimeout(Future<?> call) {
    assertThatThrownBy(() -> call.get(3, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
  }

  /** The driver's query timeout may cancel the wait first. */
  private void assertUnknownOutcome(Future<?> call) {
    await().atMost(Duration.ofMinutes(1)).until(() -> call.isDone() || cancelWaits());
    assertThatThrownBy(call::get)
        .cause()
        .isInstanceOfSatisfying(
            SQLException.class,
            e -> assertThat(e.getSQLState()).isEqualTo(ConfirmedCommit.UNKNOWN_OUTCOME));
  }

  private void cancelTheWait() {
    await().atMost(Duration.ofMinutes(1)).until(this::cancelWaits);
  }

  private boolean cancelWaits() throws SQLException {
    return Sql.on(admin)
        .text("select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'")
        .isPresent();
  }
}
