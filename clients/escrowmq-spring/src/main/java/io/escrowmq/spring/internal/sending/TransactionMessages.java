package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.SilentRollbackDetector;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Passes the messages and the callbacks of one Spring transaction to a {@link CommitPath}. Spring
 * suspends and resumes this object with the transaction. Confined to the transaction's thread.
 */
public final class TransactionMessages implements TransactionSynchronization {

  private static final Logger log = LoggerFactory.getLogger(TransactionMessages.class);
  private static final AtomicBoolean WARNED = new AtomicBoolean();

  private final CommitPath path;
  private final CommitPath.Participant participant;
  private boolean committing;
  private boolean completed;

  private TransactionMessages(CommitPath path) {
    this.path = path;
    this.participant = path.join();
  }

  /** Returns the current transaction's messages for a path, which joins at the first call. */
  public static TransactionMessages of(CommitPath path) {
    return CurrentTransaction.callback(TransactionMessages.class, it -> it.path.equals(path))
        .orElseGet(() -> begin(path));
  }

  /** Whether earlier messages reveal the commit of a manager that is not watched. */
  public static boolean isCompleted(CommitPath path) {
    return CurrentTransaction.callback(
            TransactionMessages.class, it -> it.completed && it.path.equals(path))
        .isPresent();
  }

  private static TransactionMessages begin(CommitPath path) {
    if (CurrentTransaction.find().isEmpty() && !WARNED.getAndSet(true)) {
      log.warn(
          "Messages may be lost after a caught deadlock or in a callback, because a transaction manager"
              + " is not watched. Declare the manager and WatchedTransactions as beans");
    }
    TransactionMessages begun = new TransactionMessages(path);
    TransactionSynchronizationManager.registerSynchronization(begun);
    SilentRollbackDetector.require();
    CurrentTransaction.runBeforeCommit(begun::prepare);
    return begun;
  }

  /** Adds a message, and returns its id if that is needed, or else an empty text. */
  public String add(MessageDraft message, boolean needsId) {
    String id = "";
    if (needsId) {
      id = participant.addForId(message);
    } else {
      participant.add(message);
    }
    // JPA calls entity listeners during its flush, after the last callback of Spring.
    if (committing) {
      participant.prepare();
    }
    return id;
  }

  private void prepare() {
    committing = true;
    participant.prepare();
  }

  /** Runs this callback early, so that the application's callbacks do not delay the delivery. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public void afterCommit() {
    afterCompletion(STATUS_COMMITTED);
  }

  @Override
  public void afterCompletion(int status) {
    if (!completed) {
      completed = true;
      participant.complete(status == STATUS_COMMITTED && (committing || commitLateRows()));
    }
  }

  /**
   * Commits rows that may have been written after the commit. A manager that {@code
   * WatchedTransactions} does not know gives no sign that a first message comes from a callback.
   */
  private boolean commitLateRows() {
    try {
      participant.prepare();
      path.commitLateRows();
      return true;
    } catch (SQLException | SendFailedException | IllegalStateException e) {
      log.error(
          "Messages that a transaction's callback has sent may be lost. Declare the transaction"
              + " manager and WatchedTransactions as beans",
          e);
      return false;
    }
  }
}
