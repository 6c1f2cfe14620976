package io.escrowmq.storage.jdbc.cost;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.InboxBatch;
import io.escrowmq.inbox.PostgresFence;
import io.escrowmq.inbox.checkpoint.CheckpointBroker;
import io.escrowmq.inbox.checkpoint.CheckpointDatabase;
import io.escrowmq.inbox.checkpoint.CheckpointSession;
import io.escrowmq.inbox.checkpoint.Checkpointer;
import io.escrowmq.inbox.checkpoint.ProcessedRows;
import io.escrowmq.journal.Journal;
import io.escrowmq.receiver.internal.RebuildRows;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlRoutines;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.HandledRows;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.SenderMark;
import io.escrowmq.tables.internal.TableLocator;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * The statements on the inbox, the saga fence and the journal, including those of {@link
 * JournalTable}.
 */
public final class InboxWorkload implements Workload {

  private static final Duration DAY = Duration.ofDays(1);
  private static final byte[] CONTENT = {1};

  private final Inbox inbox = Inbox.create();
  private final Fence fence = Fence.create();
  private final Journal journal = Journal.create();

  @Override
  public List<String> sources() {
    return List.of("clients/escrowmq-inbox/src/main/java");
  }

  @Override
  public Map<String, String> notExercised() {
    return Map.ofEntries(
        Map.entry("ProcessedRows: select consumer_group, message_key from", "not on PostgreSQL"),
        Map.entry("ProcessedRows: select processed_at_ms from", "MySQL only"),
        Map.entry("SqlRoutines: select prosrc", "reads only the catalog"),
        Map.entry("SqlRoutines: select routine_comment", "reads only the catalog"),
        Map.entry("InboxWriter: insert ignore", "MySQL only"),
        Map.entry("InboxWriter: select cast(", "Oracle only"),
        Map.entry("JournalTable: select ?, ? from dual", "MySQL only"),
        Map.entry("JournalTable: select ?, 'C' from dual", "MySQL only"),
        Map.entry("DatabaseLogin: select concat_ws", "MySQL only"),
        Map.entry("TransactionAborter: select concat_ws", "MySQL only"),
        Map.entry("TableLocator: select 1 from information_schema", "MySQL only"),
        Map.entry("PostgresSessions:", "reads no table"),
        Map.entry("ConfirmedCommit: select lo_unlink", "only with a synchronous standby"),
        Map.entry("Dialect: update", "for the outbox"),
        Map.entry("PostgresFence: insert into", "measured, but recorded as two statements"));
  }

  @Override
  public void run(CostRun run) throws Exception {
    run.execute(
        TableSchema.DEFAULT.script(
            DatabaseVendor.find(run.vendor()).orElseThrow(),
            ApplicationTable.INBOX,
            ApplicationTable.INBOX_CHECKPOINT,
            ApplicationTable.OUTBOX,
            ApplicationTable.STEP,
            ApplicationTable.JOURNAL));
    fill(run, "a");
    run.execute("delete from escrow_inbox; delete from escrow_step; delete from escrow_tx");
    run.tablesEmptied();
    fill(run, "b");
    run.tablesFilled();
    try (Connection connection = DriverManager.getConnection(run.url())) {
      DataSource source = new SingleConnectionDataSource(connection, true);
      connection.setAutoCommit(false);
      run.measure("receive", () -> receive(connection));
      run.measure("saga step", () -> step(connection));
      run.measure("handled letter", () -> handledLetter(connection));
      run.measure("rebuild beside other groups", () -> rebuild(connection));
      routines(run, connection);
      run.measure("journal", () -> journal(connection, source));
      run.measure("starter's journal", () -> startersJournal(run, connection));
      run.measure(
          "checkpoints",
          () -> {
            checkpoint(source, ProcessedRows.INBOX, "g0", "new");
            checkpoint(
                source, ProcessedRows.STEPS, "g1", ProcessedRows.stepKey("step", Fence.State.DONE));
          });
      run.measure(
          "clean recent rows",
          () -> assertThat(inbox.clean(source, "g0", DAY, DAY.plus(DAY))).isZero());
      run.measureEachCall(
          "clean a group", () -> assertThat(inbox.clean(source, "g0", DAY)).isEqualTo(run.rows()));
      run.measureEachCall(
          "clean all",
          () -> {
            assertThat(inbox.clean(source, DAY)).isEqualTo(run.rows());
            assertThat(fence.clean(source, DAY)).isEqualTo(2 * run.rows());
          });
    }
  }

  /** Inserts 2 N rows, so that the smaller tables also need several batches. */
  private static void fill(CostRun run, String prefix) {
    run.execute(
        """
        insert into escrow_inbox select concat('g', mod(n, 2)), md5(concat('%1$s', n)), n, null from %2$s;
        insert into escrow_step select md5(concat('%1$s', n)), 'CLOSED', 'null', n from %2$s;
        insert into escrow_tx (tx_id, state) select concat('%1$s', 1000000 + n), 'C' from %2$s
        """
            .formatted(prefix, NumberTable.upTo(run, 2 * run.rows())));
  }

  private void receive(Connection connection) throws SQLException {
    assertThat(inbox.once(connection, "g0", "new", CONTENT, _ -> {})).isTrue();
    connection.commit();
    assertThat(inbox.once(connection, "g0", "new", CONTENT, _ -> {})).isFalse();
    inbox.insertEach(connection, "g0", Map.of("new", CONTENT, "next", CONTENT));
    InboxBatch row = inbox.insertEach(connection, "g0", Map.of("verified", CONTENT));
    connection.commit();
    row.verify(connection);
    assertThatThrownBy(() ->
            inbox.once(
                connection,
                "g0",
                "failed",
                CONTENT,
                _ -> {
                  throw new IllegalStateException("declined");
                }))
        .hasMessage("declined");
    connection.rollback();
  }

  private void handledLetter(Connection connection) throws SQLException {
    HandledRows handled = inbox.handledRows();
    assertThat(handled.claim(connection, "g0", "refunded", CONTENT)).isTrue();
    assertThat(handled.claim(connection, "g0", "refunded", CONTENT)).isFalse();
    handled.release(connection, "g0", "refunded");
    connection.commit();
  }

  private void rebuild(Connection connection) throws Exception {
    inbox.insertEach(connection, "view", Map.of("shown", CONTENT));
    RebuildRows rows = new RebuildRows(TableSchema.DEFAULT, "view", 1);
    assertThat(rows.clear(connection, () -> true)).isTrue();
    connection.commit();
  }

  private static void routines(CostRun run, Connection connection) throws Exception {
    String command =
        "'{\"id\":\"%s\",\"action\":\"do\",\"token\":\"t\"}'".formatted("1".repeat(32));
    try (Statement statement = connection.createStatement()) {
      for (String sql :
          SqlRoutines.statements(DatabaseVendor.of(connection), TableSchema.DEFAULT)) {
        statement.execute(sql);
      }
      connection.commit();
      BiFunction<Boolean, String, CostRun.Step> calls =
          (isNew, action) ->
              () -> {
                statement.execute("call escrow_inbox_begin_key('g0', 'routine', 'content')");
                statement.execute("call escrow_send('t', 'body', null)");
                statement.execute("call escrow_inbox_finish(" + isNew + ")");
                statement.execute("call escrow_step_begin(" + command + ")");
                statement.execute("call escrow_send('t', 'body', null)");
                statement.execute(
                    "call escrow_step_finish(%s, '%s', null)".formatted(command, action));
                connection.commit();
              };
      run.measure("routines", calls.apply(true, "do"));
      run.measure("routines with duplicates", calls.apply(false, "none"));
      run.measure(
          "routines that clean",
          () -> {
            statement.execute("call escrow_inbox_clean('g0', 0)");
            statement.execute("call escrow_step_clean(0)");
          });
      CostRun.Step cleanBesideOthers = () -> statement.execute("call escrow_inbox_clean('g2', 0)");
      cleanBesideOthers.run();
      run.measure("routines that clean again", cleanBesideOthers);
      connection.rollback();
    }
  }

  private void step(Connection connection) throws Exception {
    Fence.Row closed = new Fence.Row(Fence.State.CLOSED, "null");
    fence.databaseId(connection, "id");
    fence.write(connection, "step", fence.lock(connection, "step"));
    fence.renew(connection, "step");
    for (int attempt = 1; attempt <= 2; attempt++) {
      fence.apply(connection, "step", fence.lock(connection, "step"), attempt, () -> closed);
      fence.verify(connection, "step", closed.state());
      connection.commit();
    }
    PostgresFence postgres = PostgresFence.ifSupported(connection, Fence.create()).orElse(null);
    if (postgres != null) {
      postgres.awaitClaim(connection, "claimed");
      postgres.insertAndCommit(
          connection, "claimed", postgres.claim(connection, "claimed").orElseThrow(), closed);
    }
  }

  /** Returns a group whose database has no checkpoint, and then covers one transaction. */
  private static void checkpoint(DataSource source, ProcessedRows rows, String group, String key)
      throws SQLException {
    CheckpointBroker broker =
        request -> {
          long next = request.checkpoint().sequence() + 1;
          boolean behind = next == 1 && request.action() != CheckpointBroker.Action.RETURN;
          return new CheckpointBroker.Response(
              behind ? CheckpointBroker.Status.BEHIND : CheckpointBroker.Status.ACCEPTED,
              0,
              0,
              Optional.of(new CheckpointBroker.Checkpoint(0, next, next, "AQ==")));
        };
    CheckpointDatabase database =
        new CheckpointDatabase(TableSchema.DEFAULT, rows, () -> Map.of("", source));
    CheckpointSession session =
        new Checkpointer(
                group,
                "broker",
                "member",
                database,
                broker,
                () -> new TableOwner("cluster", group),
                () -> 0)
            .newSession();
    assertThat(session.checkpoint()).isTrue();
    session.begin(source.getConnection()).committed(List.of(key));
    assertThat(session.checkpoint()).isTrue();
  }

  private void journal(Connection connection, DataSource source) throws SQLException {
    journal.committing(connection, "committed", _ -> {});
    connection.setAutoCommit(true);
    assertThat(journal.hasCommitted(source, "committed")).contains(true);
    assertThat(journal.hasCommitted(source, "absent")).contains(false);
    journal.forget(source, List.of("committed"));
  }

  private static void startersJournal(CostRun run, Connection connection) throws SQLException {
    JournalTable table = new JournalTable(TableSchema.DEFAULT, connection);
    assertThat(new TableLocator(TableSchema.DEFAULT, JournalTable.NAME).exists(connection))
        .isTrue();
    assertThat(table.login().instance()).isNotEmpty();
    String name = table.name();
    assertThat(table.names()).contains(name);
    table.setOwner(new TableOwner("a", ""));
    table.addMark(new SenderMark("abcdef", 1, 2));
    assertThat(table.marks("abcdef")).hasSize(1);
    table.insert("key", table.location(), null);
    assertThat(table.existing(List.of("key", "other"))).containsExactly("key");
    if (run.vendor().equals("postgresql")) {
      table.existingByInsert(List.of("key"));
    }
    table.delete(table.keysBetween("b", "c", 20));
    assertThat(table.existing(List.of("b1000001"))).isEmpty();
  }
}
