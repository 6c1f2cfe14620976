package io.escrowmq.samples.bank.credit;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.samples.bank.contract.AccountTable;
import io.escrowmq.samples.bank.contract.Transfer;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;

/**
 * The accounts of the credit side, and the inbox that makes crediting idempotent: the inbox row and
 * the new balance are written in one database transaction. Thread-safe.
 */
public final class CreditDatabase {
  private static final String GROUP = "credit-service";

  /**
   * The table of credited transfers. It has no primary key, so a duplicate that the inbox failed to
   * filter would be visible to the audit.
   */
  private static final String RECEIPTS =
      """
      CREATE TABLE receipt (
        transfer_id  VARCHAR(64) NOT NULL,
        to_account   INT         NOT NULL,
        amount_cents BIGINT      NOT NULL
      )\
      """;

  private final Jdbi jdbi;
  private final Inbox inbox = Inbox.create();

  public CreditDatabase(DataSource dataSource) {
    this.jdbi = Jdbi.create(dataSource);
  }

  /** Creates the tables and opens the accounts, all with the same balance. */
  public void create(int accounts, long openingBalanceCents) {
    // The H2 script also works on PostgreSQL.
    AccountTable.open(jdbi, accounts, openingBalanceCents, RECEIPTS, Inbox.ddl("H2"));
  }

  /**
   * Credits a transfer unless it was credited before.
   *
   * @return false if this transfer was credited before: a duplicate, nothing changed
   */
  boolean credit(Transfer transfer) throws SQLException {
    return jdbi.inTransaction(handle ->
        inbox.once(
            handle.getConnection(),
            GROUP,
            transfer.id(),
            transfer.toBody(),
            connection -> credit(handle, transfer)));
  }

  private static void credit(Handle handle, Transfer transfer) throws SQLException {
    handle
        .createUpdate(
            "INSERT INTO receipt (transfer_id, to_account, amount_cents)"
                + " VALUES (:id, :toAccount, :amountCents)")
        .bindMethods(transfer)
        .execute();
    int credited =
        handle
            .createUpdate(
                "UPDATE account SET balance_cents = balance_cents + :amountCents WHERE id = :toAccount")
            .bindMethods(transfer)
            .execute();
    if (credited == 0) {
      throw new SQLException(
          "there is no account " + transfer.toAccount() + " for transfer " + transfer.id());
    }
  }
}
