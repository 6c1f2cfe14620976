package io.escrowmq.samples.bank.debit;

import io.escrowmq.samples.bank.contract.Transfer;
import java.sql.SQLException;
import java.util.Optional;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.jdbi.v3.core.JdbiException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The two callbacks of a transactional message: one runs the local transaction, and the other
 * answers a check-back if the decision was lost. Any instance of the service may receive a
 * check-back, so the answer comes from the database and never from memory.
 */
final class DebitTransactionListener implements TransactionListener {
  private static final Logger LOG = LoggerFactory.getLogger(DebitTransactionListener.class);

  private final DebitDatabase database;
  private final DebitFaults faults;
  private final CheckObserver checks;

  DebitTransactionListener(DebitDatabase database, DebitFaults faults, CheckObserver checks) {
    this.database = database;
    this.faults = faults;
    this.checks = checks;
  }

  @Override
  public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
    DebitAttempt attempt = (DebitAttempt) argument;
    Transfer transfer = attempt.transfer();
    String txId = message.getTransactionId();
    attempt.begin();
    try {
      faults.beforeDebit(transfer, txId);
      DebitResult result = database.debit(transfer, txId);
      attempt.endedWith(result);
      faults.afterDebit(transfer, txId);
      if (faults.losesOutcome(transfer)) {
        return LocalTransactionState.UNKNOW;
      }
      return result == DebitResult.DEBITED
          ? LocalTransactionState.COMMIT_MESSAGE
          : LocalTransactionState.ROLLBACK_MESSAGE;
    } catch (SQLException | JdbiException e) {
      // The commit may or may not have happened. A later check-back reads the outcome from the
      // journal.
      LOG.warn(
          "transfer {}: the database failed, outcome unknown until the check-back",
          transfer.id(),
          e);
      return LocalTransactionState.UNKNOW;
    }
  }

  @Override
  public LocalTransactionState checkLocalTransaction(MessageExt message) {
    Transfer transfer = Transfer.fromBody(message.getBody());
    try {
      Optional<Boolean> committed = database.hasCommitted(message.getTransactionId());
      if (committed.isEmpty()) {
        return LocalTransactionState.UNKNOW;
      }
      checks.answered(transfer, committed.get());
      return committed.get()
          ? LocalTransactionState.COMMIT_MESSAGE
          : LocalTransactionState.ROLLBACK_MESSAGE;
    } catch (SQLException e) {
      LOG.warn(
          "check-back of transfer {}: the database failed, the server will check back again",
          transfer.id(),
          e);
      return LocalTransactionState.UNKNOW;
    }
  }
}
