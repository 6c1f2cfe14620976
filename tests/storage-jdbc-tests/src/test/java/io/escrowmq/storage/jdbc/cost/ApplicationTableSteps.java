package io.escrowmq.storage.jdbc.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.storage.jdbc.journal.JournalCheck;

/** Measures the server's statements on an application's journal. */
final class ApplicationTableSteps {

  private final CostRun run;

  ApplicationTableSteps(CostRun run) {
    this.run = run;
    run.execute("create table journal (tx_key varchar(64) primary key, state char(1) not null)");
  }

  void fill() {
    run.execute("insert into journal select position, 'C' from mq_message");
  }

  void measure() throws Exception {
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
}
