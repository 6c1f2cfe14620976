package io.escrowmq.samples.bank.debit;

import io.escrowmq.journal.Journal;
import io.escrowmq.journal.LateCommitException;
import io.escrowmq.samples.bank.contract.AccountTable;
import io.escrowmq.samples.bank.contract.Transfer;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.JdbiException;

/**
 * The accounts of the debit side, the transfers debited from them, and the journal of committed
 * transactions. Each method is one database transaction. Thread-safe.
 */
public final class DebitDatabase {
  /** The business rule of this bank: no single transfer above this amount, in cents. */
  public static final long TRANSFER_LIMIT_CENTS = 1_000_00;

  private static final String UNIQUE_VIOLATION = "23505";

  private static final String TRANSFERS =
      """
      CREATE TABLE transfer (
        transfer_id  VARCHAR(64) PRIMARY KEY,
        tx_id        VARCHAR(64) NOT NULL,
        from_account INT         NOT NULL,
        amount_cents BIGINT      NOT NULL
      )\
      """;

  private final DataSource dataSource;
  private final Jdbi jdbi;
  private final Journal journal = Journal.create();

  public DebitDatabase(DataSource dataSource) {
    this.dataSource = dataSource;
    this.jdbi = Jdbi.create(dataSource);
  }

  /** Creates the tables and opens the accounts, all with the same balance. */
  public void create(int accounts, long openingBalanceCents) {
    AccountTable.open(jdbi, accounts, openingBalanceCents, TRANSFERS, Journal.ddl());
  }

  /**
   * The local transaction: remembers the transfer, takes the money, and as its last statement
   * writes the journal row that a check-back will look for.
   *
   * @param txId id of the transactional message this debit belongs to
   * @throws SQLException when the database failed; the outcome is then unknown, and only the
   *     journal can tell
   * @throws JdbiException likewise, if a statement or the commit failed in Jdbi
   */
  DebitResult debit(Transfer transfer, String txId) throws SQLException {
    if (transfer.amountCents() > TRANSFER_LIMIT_CENTS) {
      return DebitResult.REFUSED;
    }
    return jdbi.inTransaction(handle -> {
      DebitResult result = debit(handle, transfer, txId);
      if (result != DebitResult.DEBITED) {
        handle.rollback();
      }
      return result;
    });
  }

  private DebitResult debit(Handle handle, Transfer transfer, String txId) throws SQLException {
    try {
      handle
          .createUpdate(
              "INSERT INTO transfer (transfer_id, tx_id, from_account, amount_cents)"
                  + " VALUES (:id, :txId, :fromAccount, :amountCents)")
          .bindMethods(transfer)
          .bind("txId", txId)
          .execute();
      int taken =
          handle
              .createUpdate(
                  "UPDATE account SET balance_cents = balance_cents - :amountCents"
                      + " WHERE id = :fromAccount AND balance_cents >= :amountCents")
              .bindMethods(transfer)
              .execute();
      if (taken == 0) {
        return DebitResult.REFUSED;
      }
      journal.committing(handle.getConnection(), txId);
      return DebitResult.DEBITED;
    } catch (LateCommitException e) {
      return DebitResult.FENCED;
    } catch (JdbiException e) {
      if (e.getCause() instanceof SQLException cause
          && UNIQUE_VIOLATION.equals(cause.getSQLState())) {
        return DebitResult.ALREADY_DEBITED;
      }
      throw e;
    }
  }

  /**
   * Answers a check-back: whether the debit of this message committed. The answer is final.
   *
   * @return empty if the outcome is not known yet; the server then checks back again
   */
  Optional<Boolean> hasCommitted(String txId) throws SQLException {
    return journal.hasCommitted(dataSource, txId);
  }
}
