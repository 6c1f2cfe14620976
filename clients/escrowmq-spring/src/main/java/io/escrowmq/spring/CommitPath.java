package io.escrowmq.spring;

import java.util.List;

/** How messages become a part of a transaction. */
interface CommitPath {

  /**
   * Called within the transaction, right before it commits.
   *
   * @return what is left to do after it
   * @throws SendFailedException if the messages cannot be a part of it; it rolls back then
   */
  Held hold(List<MessageDraft> messages);

  /** Whether the database gives messages their ids, when they are held. */
  default boolean givesIds() {
    return false;
  }

  /**
   * As {@link #hold}, where {@link #givesIds}: nothing is left to do after the transaction then.
   *
   * @return the id of the message
   */
  default String holdForId(MessageDraft message) {
    throw new IllegalStateException("messages come with their ids here");
  }

  /** Connects if transactions of this application may be open that nobody else answers for. */
  default void resume() {}

  /** Connects ahead of the first message. If that fails, the first message does it. */
  default void connect() {}

  /** Messages that wait for the outcome. Neither method throws. */
  interface Held {

    /** Nothing is left to do. */
    Held NOTHING =
        new Held() {
          @Override
          public void committed() {}

          @Override
          public void rolledBack() {}
        };

    /** Several that end together. */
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

    /** The transaction committed. */
    void committed();

    /** It did not. */
    void rolledBack();
  }
}
