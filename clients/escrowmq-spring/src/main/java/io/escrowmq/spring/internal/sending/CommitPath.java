package io.escrowmq.spring.internal.sending;

import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import java.sql.SQLException;

/**
 * A strategy for making messages part of a database transaction. Except with {@link
 * AfterCommitPath}, a message is visible if and only if a row for the message has been committed,
 * and {@link Participant#add} writes that row on the transaction's own connection.
 */
public interface CommitPath {

  /** Joins the current transaction. Called once, at the transaction's first message. */
  Participant join();

  /** Returns the phase of the current thread's transaction. */
  default CurrentTransaction.Phase phase() {
    return CurrentTransaction.phase(null);
  }

  /** Commits rows that were written on the current transaction's connection after its commit. */
  default void commitLateRows() throws SQLException {}

  /** The part of a path in one transaction. Confined to the transaction's thread. */
  interface Participant {

    /**
     * Writes the row of a message.
     *
     * @throws SendFailedException if the message has not joined the transaction
     */
    void add(MessageDraft message);

    /** Like {@link #add}, and returns the id of the message. */
    default String addForId(MessageDraft message) {
      String id = message.idOrNew();
      add(message.withId(id));
      return id;
    }

    /**
     * Called just before the commit, and again after each message that is added during the commit.
     * An exception causes a rollback.
     */
    default void prepare() {}

    /**
     * Called once after the transaction, to speed up the delivery. Does not throw.
     *
     * @param commitReturned false after a rollback, and after a commit that has thrown
     */
    default void complete(boolean commitReturned) {}
  }
}
