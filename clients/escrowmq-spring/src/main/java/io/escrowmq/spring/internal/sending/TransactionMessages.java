package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.SilentRollbackDetector;
import java.sql.SQLException;
import java.util.Optional;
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

  private final CommitPath path;
  private final CommitPath.Participant participant;
  private boolean committing;
  private boolean completed;

  private TransactionMessages(CommitPath path) {
    this.path = path;
    this.participant = path.join();
  }

  /** Returns the messages that the current transaction has sent through a path. */
  public static Optional<TransactionMessages> find(CommitPath path) {
    for (TransactionSynchronization callback :
        TransactionSynchronizationManager.getSynchronizations()) {
      if (callback instanceof TransactionMessages messages && messages.path.equals(path)) {
        return Optional.of(messages);
      }
    }
    return Optional.empty();
  }

  /** Like {@link #find}, but makes the path join the current transaction if necessary. */
  public static TransactionMessages of(CommitPath path) {
    return find(path).orElseGet(() -> begin(path));
  }

  private static TransactionMessages begin(CommitPath path) {
    TransactionMessages begun = new TransactionMessages(path);
    TransactionSynchronizationManager.registerSynchronization(begun);
    SilentRollbackDetector.require();
    CurrentTransaction.runBeforeCommit(begun::prepare);
    return begun;
  }

  public boolean isCompleted() {
    return completed;
  }

  public void add(MessageDraft message) {
    participant.add(message);
    prepareIfCommitting();
  }

  public String addForId(MessageDraft message) {
    String id = participant.addForId(message);
    prepareIfCommitting();
    return id;
  }

  /** JPA calls entity listeners during its flush, when no further callback precedes the commit. */
  private void prepareIfCommitting() {
    if (committing) {
      participant.prepare();
    }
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
