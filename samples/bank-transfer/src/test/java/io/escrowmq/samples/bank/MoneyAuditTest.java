package io.escrowmq.samples.bank;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.samples.bank.credit.CreditDatabase;
import io.escrowmq.samples.bank.debit.DebitDatabase;
import javax.sql.DataSource;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/** Tests that the audit detects every kind of violation. */
final class MoneyAuditTest {
  private Jdbi debitSide;
  private Jdbi creditSide;

  @BeforeEach
  void createDatabases(TestInfo test) {
    String name = test.getTestMethod().orElseThrow().getName();
    DataSource debits = TestDatabase.named("audit-debit-" + name);
    DataSource credits = TestDatabase.named("audit-credit-" + name);
    new DebitDatabase(debits).create(1, 1_000);
    new CreditDatabase(credits).create(1, 1_000);
    debitSide = Jdbi.create(debits);
    creditSide = Jdbi.create(credits);
  }

  @Test
  void passesWhatIsRight() {
    debited(100, true);
    credited(100, 1);

    MoneyAudit audit = MoneyAudit.of(debitSide, creditSide, 2_000);

    assertThat(audit.findings()).isEmpty();
    assertThat(audit.conserved()).isTrue();
    assertThat(audit.moneyAfterCents()).isEqualTo(2_000);
  }

  @Test
  void seesALostMessage() {
    debited(100, true);

    assertThat(MoneyAudit.of(debitSide, creditSide, 2_000).findings())
        .containsExactly(
            "T1: 1.00 were debited but never credited", "there were 20.00 and now there are 19.00");
  }

  @Test
  void seesAMessageThatShouldNotHaveBeenVisible() {
    credited(100, 1);

    assertThat(MoneyAudit.of(debitSide, creditSide, 2_000).findings())
        .containsExactly(
            "T1: 1.00 were credited but never debited", "there were 20.00 and now there are 21.00");
  }

  @Test
  void seesACreditAppliedTwice() {
    debited(100, true);
    credited(100, 2);

    assertThat(MoneyAudit.of(debitSide, creditSide, 2_000).findings())
        .containsExactly(
            "T1: 1.00 were debited but 2.00 credited", "there were 20.00 and now there are 21.00");
  }

  @Test
  void seesAMissingJournalRow() {
    debited(100, false);
    credited(100, 1);

    assertThat(MoneyAudit.of(debitSide, creditSide, 2_000).findings())
        .containsExactly("T1: debited, with 0 journal rows instead of 1");
  }

  private void debited(long cents, boolean journalRow) {
    execute(debitSide, "INSERT INTO transfer VALUES ('T1', 'tx', 0, " + cents + ")");
    execute(debitSide, "UPDATE account SET balance_cents = balance_cents - " + cents);
    if (journalRow) {
      execute(debitSide, "INSERT INTO escrow_tx (tx_id, state) VALUES ('tx', 'C')");
    }
  }

  private void credited(long cents, int times) {
    for (int time = 0; time < times; time++) {
      execute(creditSide, "INSERT INTO receipt VALUES ('T1', 0, " + cents + ")");
      execute(creditSide, "UPDATE account SET balance_cents = balance_cents + " + cents);
    }
  }

  private static void execute(Jdbi database, String sql) {
    database.useHandle(handle -> handle.execute(sql));
  }
}
