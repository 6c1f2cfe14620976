package io.escrowmq.storage.jdbc.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.ForeignIntake;
import io.escrowmq.spi.storage.IntakeFigures;
import io.escrowmq.spi.storage.IntakeRow;
import io.escrowmq.spi.storage.IntakeScope;
import io.escrowmq.spi.storage.MovedRows;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StoreIntake;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.storage.jdbc.intake.JdbcIntakeProvider;
import io.escrowmq.storage.jdbc.journal.JournalCheck;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Measures the server's statements on an application's tables: the intake and the journal. */
final class ApplicationTableSteps {
  private static final int PAGE = 5;

  private final CostRun run;
  private final AgedStore store;
  private final Optional<StoreIntake> intake;

  ApplicationTableSteps(CostRun run, AgedStore store) {
    this.run = run;
    this.store = store;
    this.intake = store.storage().intake(IntakeScope.all("cost"));
    run.execute("create table journal (tx_key varchar(64) primary key, state char(1) not null)");
  }

  /** Passes rows through the intake, and polls until its low watermark has followed. */
  void passRows() {
    intake.ifPresent(table -> {
      long _ = table.check();
      enqueue();
      for (int poll = 0; poll < run.rows() / 1_000 + 3; poll++) {
        move(table, 1_000);
      }
    });
  }

  void fill() {
    intake.ifPresent(_ -> enqueue());
    run.execute("insert into journal select position, 'C' from mq_message");
  }

  void measure() throws Exception {
    if (intake.isPresent()) {
      try (StoreIntake table = intake.get()) {
        measure(table);
      }
    }
    try (JournalCheck journal =
        new JournalCheck(
            new JournalCheck.JournalLocation(
                run.url(), null, null, "journal", "tx_key", "state"))) {
      run.measure(
          "check the journal",
          () -> {
            assertThat(journal.settle("new")).contains(JournalCheck.Verdict.ROLLED_BACK);
            assertThat(journal.settle("new")).contains(JournalCheck.Verdict.ROLLED_BACK);
          });
    }
  }

  private void measure(StoreIntake table) throws Exception {
    // Once a minute, a poll deliberately starts at the lowest id.
    move(table, PAGE);
    run.measure(
        "move intake rows",
        () -> {
          for (int i = 0; i < 12; i++) {
            move(table, PAGE);
          }
          table.reject(table.read(1, 1).getFirst(), "a reason");
          table.await(Duration.ZERO, true);
          table.await(Duration.ZERO, false);
        });
    run.measure(
        "count intake rows", () -> assertThat(table.figures()).isNotEqualTo(IntakeFigures.NONE));
    run.allowGrowth("count intake rows", "count(*)", "counts up to IntakeFigures.MAX_COUNTED rows");
    run.measure(
        "skip intake rows",
        () -> {
          assertThat(table.readExcept(Set.of("orders"), PAGE, 1 << 20)).isEmpty();
          assertThat(table.readExcept(Set.of("other"), PAGE, 1 << 20)).hasSize(PAGE);
        });
    run.allowGrowth("skip intake rows", "and topic", "passes the rows that wait for a shard");
    MovedRows rows = MovedRows.of(table.read(PAGE, 1 << 20));
    run.execute("update escrow_intake_state set store = ''");
    try (ForeignIntake foreign =
        new JdbcIntakeProvider().open(Map.of("url", run.url()), "another store", store.time())) {
      run.measure(
          "use a foreign intake",
          () -> {
            long _ = foreign.check();
            foreign.remove(rows);
            foreign.removeExactly(rows, rows.ids());
            foreign
                .mark()
                .ifPresent(mark -> assertThat(foreign.advanceMark(mark, mark + 1)).isTrue());
          });
    }
  }

  private void enqueue() {
    run.execute(
        "insert into escrow_intake (topic, body) select 'orders', 'body' from generate_series(1, "
            + run.rows()
            + ")");
  }

  private void move(StoreIntake table, int maxRows) {
    store.time().advanceMs(100);
    List<IntakeRow> rows = table.read(maxRows, 1 << 20);
    if (!rows.isEmpty()) {
      WriteBatch batch = WriteBatch.of(new Mutation.Delete("intake", Bytes.utf8("none")));
      assertThat(table.move(batch, MovedRows.of(rows)).toCompletableFuture().join().applied())
          .isTrue();
    }
  }
}
