package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.MessageDraft;

/**
 * A strategy for making messages part of a database transaction. Except with {@link
 * AfterCommitPath}, a message is visible if and only if a row for the message has been committed,
 * and that row is written on the transaction's own connection.
 */
public interface CommitPath {

  /** Joins the current transaction. Called once, at the transaction's first message. */
  Participant join();

  /** The part of a path in one transaction. Confined to the transaction's thread. */
  interface Participant {

    /**
     * Adds a message, whose row is written now or at the commit.
     *
     * @throws SendFailedException if the message has not joined the transaction
     */
    void add(MessageDraft message);

    /**
     * Called just before the commit, and again for messages that are added later. An exception
     * causes a rollback.
     */
    default void prepare() {}

    /**
     * Called once after the transaction, to start the delivery. Does not throw.
     *
     * @param commitReturned false after a rollback, and after a commit that has thrown
     */
    default void complete(boolean commitReturned) {}
  }
}
