package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.WatchedConnection;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Passes the messages and the end of one Spring transaction to a {@link CommitPath}. Spring
 * suspends and resumes this object with the transaction. Confined to the transaction's thread.
 */
final class TransactionMessages implements TransactionSynchronization {
  /** Surrounds the event listeners that Spring Modulith's registry repeats after a crash. */
  private static final String MODULITH_ADVISOR =
      "org.springframework.modulith.events.support.CompletionRegisteringAdvisor";

  private final CommitPath path;
  private final CommitPath.Participant participant;
  private boolean scheduled;
  private boolean completed;

  private TransactionMessages(CommitPath path) {
    this.path = path;
    this.participant = path.join();
    TransactionSynchronizationManager.registerSynchronization(this);
  }

  /**
   * Adds a message to the current transaction, which the path joins at the first call.
   *
   * @param refusesAfterCommit whether the commit fails if it only sends for an earlier commit
   */
  static void add(CommitPath path, MessageDraft message, boolean refusesAfterCommit) {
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
      transaction.runBeforeCommit(() -> {
        if (refusesAfterCommit) {
          requireOwnChange(transaction, message);
        }
        messages.prepare();
      });
    }
  }

  /** Decides at the commit, because a change may follow the send, or wait for JPA's flush. */
  private static void requireOwnChange(CurrentTransaction transaction, MessageDraft message) {
    if (transaction.connection().filter(WatchedConnection::onlyContinuesCommit).isPresent()
        && !StackWalker.getInstance()
            .walk(
                frames -> frames.anyMatch(it -> it.getClassName().startsWith(MODULITH_ADVISOR)))) {
      throw new IllegalStateException(
          message
              + " was sent after the commit of a transaction, in a new one that changes nothing, so"
              + " a crash would lose it: send in the first transaction, or in a callback or event"
              + " listener before its commit");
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
