package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Passes the messages and the end of one Spring transaction to a {@link CommitPath}. Spring
 * suspends and resumes this object with the transaction. Confined to the transaction's thread.
 */
final class TransactionMessages implements TransactionSynchronization {
  private final CommitPath path;
  private final CommitPath.Participant participant;
  private boolean scheduled;
  private boolean completed;

  private TransactionMessages(CommitPath path) {
    this.path = path;
    this.participant = path.join();
    TransactionSynchronizationManager.registerSynchronization(this);
  }

  /** Adds a message to the current transaction, which the path joins at the first call. */
  static void add(CommitPath path, MessageDraft message) {
    CurrentTransaction transaction =
        CurrentTransaction.find()
            .orElseThrow(() ->
                new IllegalStateException(
                    message
                        + " was sent in a transaction whose commit EscrowMQ does not see: use a"
                        + " transaction manager that is a bean"));
    TransactionMessages messages =
        CurrentTransaction.callback(TransactionMessages.class, it -> it.path.equals(path))
            .orElseGet(() -> new TransactionMessages(path));
    messages.participant.add(message);
    if (!messages.scheduled) {
      messages.scheduled = true;
      transaction.runBeforeCommit(messages::prepare);
    }
  }

  private void prepare() {
    scheduled = false;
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
      participant.complete(status == STATUS_COMMITTED);
    }
  }
}
