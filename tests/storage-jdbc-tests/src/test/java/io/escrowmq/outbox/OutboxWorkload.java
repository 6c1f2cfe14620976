package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.Outgoing;
import io.escrowmq.storage.jdbc.cost.CostRun;
import io.escrowmq.storage.jdbc.cost.NumberTable;
import io.escrowmq.storage.jdbc.cost.Workload;
import io.escrowmq.tables.DatabaseVendor;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** The statements of senders, the relay and operators on the outbox's tables. */
public final class OutboxWorkload implements Workload {

  private static final OutboxTable TABLE = OutboxTable.create();

  @Override
  public List<String> sources() {
    return List.of("clients/escrowmq-outbox/src/main/java");
  }

  @Override
  public Map<String, String> notExercised() {
    return Map.of(
        "BrokerBindings:",
        "runs once after a renaming or a move",
        "SwitchoverDetector:",
        "reads no table",
        "OutboxOwnership:",
        "runs only when a local server replaces another",
        "RelayConnection: select %s, @@global",
        "MySQL only",
        "SenderInsert:",
        "not for PostgreSQL",
        "RelayLease: select 1 where",
        "only with a synchronous standby",
        "RowStore: select %s, min(id)",
        "not for PostgreSQL");
  }

  @Override
  public void run(CostRun run) throws Exception {
    allowKnownGrowth(run);
    try (TestDatabase database =
        new TestDatabase(run.url(), DatabaseVendor.find(run.vendor()).orElseThrow())) {
      database.createSentTable();
      Steps steps = new Steps(run, database);
      steps.age();
      steps.besideWaitingRows();
      steps.release();
      steps.amongDeletedRows();
      steps.besideKeptBatches();
    }
  }

  private static void allowKnownGrowth(CostRun run) {
    for (String step : List.of("reject", "release a key", "resend all")) {
      run.allowGrowth(step, "end) from escrow_outbox", "a larger table is counted less often");
      run.allowGrowth(step, "and id + 0 >", "one call lists the rows of 100 pages");
      run.allowGrowth(step, "select min(topic)", "more rejected rows are searched less often");
      run.allowGrowth(step, "select message_id", "more rejected rows are listed less often");
    }
    if (run.vendor().equals("postgresql")) {
      String reason = "passes the deleted rows that no vacuum has removed yet";
      run.allowGrowth("resend all", "select state from", reason);
      for (String step :
          List.of("release a key", "resend all", "count among deleted rows", "keep")) {
        run.allowGrowth(step, "first_rows", reason);
      }
      for (String step : List.of("take over", "keep", "replay")) {
        run.allowGrowth(step, "where state like", reason);
        run.allowGrowth(step, "where (state, id)", reason);
      }
      if (run.condition() == CostRun.Condition.SNAPSHOT) {
        run.allowGrowth("reject", "where (state, id)", reason);
        run.allowGrowth("list", "select message_id", reason);
      }
    }
  }

  private static final class Steps {

    private final CostRun run;
    private final TestDatabase database;
    private final FakeBrokers brokers = new FakeBrokers();
    private SteppedRelay relay;

    /** Not the relay's own, which may reuse a count from before the rows were rejected. */
    private final OutboxAdmin operator;

    /** A multiple of the page size, so that both runs have full pages. */
    private final int rows;

    Steps(CostRun run, TestDatabase database) {
      this.run = run;
      this.database = database;
      this.relay = new SteppedRelay(database, brokers);
      this.operator = new OutboxAdmin(database.pool(Callable::call), TABLE, relay);
      this.rows = run.rows() / 1_000 * RowStore.MAX_PAGE_ROWS;
    }

    private void insert(int count, String topic, String keyHash) {
      run.execute(
          "insert into escrow_outbox (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body) select n, concat('%s', n), '%s', %s, 0, 1, '', 'x' from %s"
              .formatted(topic, topic, keyHash, NumberTable.upTo(run, count)));
    }

    /** Another broker's batches, of which 150 have expired. */
    private void insertKeptBatches() {
      run.execute(
          "insert into escrow_outbox_sent (broker, batch_number, source_id, batch_sequence, previous_sequence, fingerprint, sent_at_ms, message_count, messages) select 'c', n, 's', n, n - 1, n, case when n <= 150 then n else %s + n end, 1, 'x' from %s"
              .formatted(relay.nowMs(), NumberTable.upTo(run, rows)));
    }

    void besideKeptBatches() throws Exception {
      relay.machine.resign();
      run.execute("alter table unused rename to escrow_outbox_sent");
      relay =
          new SteppedRelay(
              database.pool(Callable::call), TABLE.keepingSent(Duration.ofDays(1)), brokers);
      Runnable restore = brokers.backup();
      insert(1, "t", "n");
      run.execute("update escrow_outbox set state = 'broker:a'");
      run.measure(
          "keep",
          () -> {
            relay.run(100);
            send();
            send();
            relay.run(1_000);
          });
      int sent = brokers.messages().size();
      restore.run();
      run.measure("replay", () -> relay.run(4_000));
      assertThat(brokers.messages().size()).isEqualTo(sent);
    }

    void age() throws Exception {
      insert(rows, "t", "n");
      run.execute("delete from escrow_outbox");
      run.tablesEmptied();
      insertKeptBatches();
      brokers.missingTopics.addAll(List.of("plain", "keyed"));
      insert(rows, "plain", "n");
      insert(rows + 1, "keyed", "0");
      run.tablesFilled();
      // The first steps measure a relay that keeps nothing.
      run.execute("alter table escrow_outbox_sent rename to unused");
      run.measureEachCall("reject", () -> relay.run(3_500));
      assertThat(operator.count().blockedRows()).isEqualTo(rows);
    }

    void besideWaitingRows() throws Exception {
      run.measure("send beside waiting rows", this::send);
      run.measure(
          "list",
          () -> {
            // Twice, because MySQL records a statement only after its response.
            for (int call = 0; call < 2; call++) {
              assertThat(operator.count().rejectedRows()).isEqualTo(rows + 1);
              assertThat(operator.rejected(10)).hasSize(10);
            }
          });
    }

    private void send() throws Exception {
      int before = brokers.messages().size();
      try (Connection connection = database.connect()) {
        TABLE.send(connection, Outgoing.to("t", "x".repeat(9_000)).orderedBy("k"));
        TABLE.sendIfServed(
            connection, Outgoing.to("t", "served"), TABLE.location(connection)::equals);
        TABLE.sendIfServed(connection, Outgoing.to("t", "unserved"), _ -> false);
      }
      relay.machine.wake();
      relay.run(300);
      assertThat(brokers.messages().size()).isEqualTo(before + 2);
    }

    void release() throws Exception {
      brokers.missingTopics.clear();
      int before = brokers.messages().size();
      run.measureEachCall(
          "release a key",
          () -> {
            assertThat(relay.admin.resolve("keyed1", RowStates.DISCARD)).isOne();
            relay.run(2_000);
          });
      run.measureEachCall(
          "resend all",
          () -> {
            assertThat(relay.admin.resolve(null, RowStates.RESEND)).isEqualTo(rows);
            relay.run(2_000);
          });
      assertThat(brokers.messages().size()).isEqualTo(before + 2 * rows);
    }

    void amongDeletedRows() throws Exception {
      run.measure(
          "poll among deleted rows",
          () -> {
            relay.run(3_000);
            send();
          });
      run.measure("count among deleted rows", relay.admin::count);
      run.measure(
          "take over",
          () -> {
            relay.machine.resign();
            brokers.names = List.of("a", "b");
            relay.run(2_000);
            send();
          });
    }
  }
}
