package io.escrowmq.spring.internal.sending;

/**
 * Rejects transactional messages when there is no database that could record the outcome across a
 * crash.
 */
public final class NoDatabasePath implements CommitPath {

  @Override
  public Participant join() {
    throw new IllegalStateException(
        "a message was sent within a transaction, but the application has no DataSource in"
            + " which to record the transaction's outcome, or has several and none is @Primary."
            + " Add a DataSource, mark one as @Primary, or use the mode AFTER_COMMIT, which may"
            + " lose messages");
  }
}
