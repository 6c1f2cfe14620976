package io.escrowmq.spring;

import java.util.List;

/** A strategy for making messages part of a database transaction. */
interface CommitPath {

  /**
   * Makes the messages depend on the outcome of the current transaction, for example by sending
   * them as half messages or by inserting rows. Called within the transaction, just before the
   * commit.
   *
   * @return the actions to run after the transaction
   * @throws SendFailedException if the messages cannot join the transaction, which then rolls back
   */
  PendingMessages hold(List<MessageDraft> messages);

  /** Returns whether {@link #hold} runs a statement, which fails in an aborted transaction. */
  default boolean writesInTransaction() {
    return true;
  }

  /** Returns whether the database assigns message ids when the messages are held. */
  default boolean assignsIds() {
    return false;
  }

  /**
   * Like {@link #hold}, for a path where {@link #assignsIds} is true; no action is needed after the
   * transaction.
   *
   * @return the id of the message
   */
  default String holdForId(MessageDraft message) {
    throw new IllegalStateException("this commit path does not assign message ids");
  }

  /**
   * Connects if an earlier run of the application may have left undecided transactions, so that
   * their check-backs are answered.
   */
  default void resume() {}

  /** Connects ahead of the first message. If that fails, the first message connects. */
  default void connect() {}

  /** Messages that wait for the outcome of the transaction. Neither method throws. */
  interface PendingMessages {

    /** An instance that needs no action after the transaction. */
    PendingMessages NOTHING =
        new PendingMessages() {
          @Override
          public void committed() {}

          @Override
          public void rolledBack() {}
        };

    /**
     * Returns an instance that reports the transaction's outcome to each of the given instances.
     */
    static PendingMessages all(List<PendingMessages> parts) {
      return new PendingMessages() {
        @Override
        public void committed() {
          parts.forEach(PendingMessages::committed);
        }

        @Override
        public void rolledBack() {
          parts.forEach(PendingMessages::rolledBack);
        }
      };
    }

    /** Called after the transaction has committed. */
    void committed();

    /** Called after the transaction has rolled back. */
    void rolledBack();
  }
}
