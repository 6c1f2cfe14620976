package io.escrowmq.samples.bank.debit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.samples.bank.TestDatabase;
import io.escrowmq.samples.bank.contract.Transfer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

final class DebitDatabaseTest {
  private static final long OPENING_BALANCE_CENTS = 1_000;
  private static final Transfer TRANSFER = new Transfer("T1", 0, 0, 100);

  private DataSource dataSource;
  private DebitDatabase database;

  @BeforeEach
  void createDatabase(TestInfo test) {
    dataSource = TestDatabase.named("debit-" + test.getTestMethod().orElseThrow().getName());
    database = new DebitDatabase(dataSource);
    database.create(1, OPENING_BALANCE_CENTS);
  }

  @Test
  void aCheckAfterTheDebitSaysCommitted() throws SQLException {
    assertThat(database.debit(TRANSFER, "tx")).isEqualTo(DebitResult.DEBITED);

    assertThat(database.hasCommitted("tx")).contains(true);
    assertThat(database.hasCommitted("tx")).contains(true);
    assertThat(balance()).isEqualTo(900);
  }

  @Test
  void aCheckBeforeTheDebitRollsBackAndFencesIt() throws SQLException {
    assertThat(database.hasCommitted("tx")).contains(false);

    assertThat(database.debit(TRANSFER, "tx")).isEqualTo(DebitResult.FENCED);
    assertThat(balance()).isEqualTo(OPENING_BALANCE_CENTS);
    assertThat(database.debit(TRANSFER, "tx-of-the-next-message")).isEqualTo(DebitResult.DEBITED);
    assertThat(balance()).isEqualTo(900);
  }

  @Test
  void aTransferIsDebitedOnceWhateverTheNumberOfMessages() throws SQLException {
    assertThat(database.debit(TRANSFER, "tx-1")).isEqualTo(DebitResult.DEBITED);
    assertThat(database.debit(TRANSFER, "tx-2")).isEqualTo(DebitResult.ALREADY_DEBITED);

    assertThat(balance()).isEqualTo(900);
    assertThat(database.hasCommitted("tx-2")).contains(false);
  }

  @Test
  void businessRulesRefuseWithoutATrace() throws SQLException {
    Transfer tooMuch = new Transfer("T2", 0, 0, OPENING_BALANCE_CENTS + 1);
    Transfer aboveLimit = new Transfer("T3", 0, 0, DebitDatabase.TRANSFER_LIMIT_CENTS + 1);

    assertThat(database.debit(tooMuch, "tx-1")).isEqualTo(DebitResult.REFUSED);
    assertThat(database.debit(aboveLimit, "tx-2")).isEqualTo(DebitResult.REFUSED);
    assertThat(balance()).isEqualTo(OPENING_BALANCE_CENTS);
  }

  private long balance() throws SQLException {
    try (Connection connection = dataSource.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("SELECT SUM(balance_cents) FROM account")) {
      assertThat(row.next()).isTrue();
      return row.getLong(1);
    }
  }
}
