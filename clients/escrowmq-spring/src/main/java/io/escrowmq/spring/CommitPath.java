package io.escrowmq.spring;

import java.util.List;

/**
 * A strategy for making messages part of a database transaction.
 */
interface CommitPath {

  /**
   * Holds the messages. Called within the transaction, just before the commit.
   * @return the actions to run after the transaction
   * @throws SendFailedException if the messages cannot join the transaction, which then rolls back
   */
  Held hold(List<MessageDraft> messages);

  /**
   * Returns whether the database assigns message ids when the messages are held.
   */
  default boolean givesIds() {
    return false;
  }

  /**
   * Like {@link #hold}, for a path where {@link #givesIds} is true; no action is needed after the transaction.
   * @return the id of the message
   */
  default String holdForId(MessageDraft message) {
    throw new IllegalStateException("this commit path does not assign message ids");
  }

  /**
   * Connects if this application may have undecided transactions whose check-backs no other instance answers.
   */
  default void resume() {}

  /**
   * Connects ahead of the first message. If that fails, the first message connects.
   */
  default void connect() {}

  /**
   * Messages that wait for the outcome of the transaction. Neither method throws.
   */
  interface Held {

    /**
     * Needs no action.
     */
    Held NOTHING =
        new Held() {
          @Override
          public void committed() {}

          @Override
          public void rolledBack() {}
        };

    /**
     * Combines several parts that share one outcome.
     */
    static Held all(List<Held> parts) {
      return new Held() {
        @Override
        public void committed() {
          parts.forEach(Held::committed);
        }

        @Override
        public void rolledBack() {
          parts.forEach(Held::rolledBack);
        }
      };
    }

    /**
     * Called after the transaction has committed.
     */
    void committed();

    /**
     * Called after the transaction has rolled back.
     */
    void rolledBack();
  }
}
