package io.escrowmq.samples.springbank.demo;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/**
 * Tests that the audit detects violations. Uses the banks' own tables, with two transfers of 10.00.
 */
class TransferAuditTest {

  private static final long START_CENTS = 10_000_000_00L;

  private final SingleConnectionDataSource debitSource =
      new SingleConnectionDataSource("jdbc:h2:mem:", true);
  private final SingleConnectionDataSource creditSource =
      new SingleConnectionDataSource("jdbc:h2:mem:", true);
  private final JdbcClient debitBank = JdbcClient.create(debitSource);
  private final JdbcClient creditBank = JdbcClient.create(creditSource);

  @BeforeEach
  void transferTwice() {
    new ResourceDatabasePopulator(new ClassPathResource("debit-bank.sql")).execute(debitSource);
    new ResourceDatabasePopulator(new ClassPathResource("credit-bank.sql")).execute(creditSource);
    for (String id : new String[] {"t1", "t2"}) {
      move(debitBank, id, "Anna", -1);
      move(creditBank, id, "Emma", 1);
    }
  }

  @AfterEach
  void disconnect() {
    debitSource.close();
    creditSource.close();
  }

  private static void move(JdbcClient bank, String id, String owner, int sign) {
    bank.sql("insert into transfer (id, owner, cents) values (?, ?, 1000)")
        .params(id, owner)
        .update();
    bank.sql("update account set cents = cents + ? where owner = ?")
        .params(sign * 1000, owner)
        .update();
  }

  private TransferAudit audit() {
    return TransferAudit.of(debitBank, creditBank, START_CENTS);
  }

  @Test
  void allIsWellWhenEachTransferArrivedOnce() {
    assertThat(audit().conserved()).isTrue();
    assertThat(audit().text()).containsPattern("money conserved +yes").doesNotContain("wrong");
    assertThat(BankBalances.read(debitBank, creditBank).totalCents()).isEqualTo(START_CENTS);
  }

  @Test
  void aMissingCreditIsReported() {
    creditBank.sql("delete from transfer where id = 't2'").update();
    creditBank.sql("update account set cents = cents - 1000 where owner = 'Emma'").update();

    assertThat(audit().conserved()).isFalse();
    assertThat(audit().text())
        .containsPattern("money conserved +NO")
        .contains("t2: 10.00 left and never arrived")
        .contains("there were 10,000,000.00, and there are 9,999,990.00");
    assertThat(audit().books().inFlightCents()).isEqualTo(1000);
  }

  @Test
  void aCreditThatHappenedTwiceIsReported() {
    move(creditBank, "t1", "Emma", 1);

    assertThat(audit().text())
        .containsPattern("money conserved +NO")
        .contains("t1: 10.00 arrived (times: 2), 10.00 left");
  }

  @Test
  void aCreditWithoutADebitIsReported() {
    move(creditBank, "t3", "Emma", 1);

    assertThat(audit().text()).contains("t3: 10.00 arrived (times: 1), nothing left");
  }

  @Test
  void anAccountThatDiffersFromItsTransfersIsReported() {
    debitBank.sql("update account set cents = cents - 1 where owner = 'Ben'").update();

    assertThat(audit().text())
        .contains("there were 10,000,000.00, and there are 9,999,999.99")
        .doesNotContain("arrived");
  }
}
