package io.escrowmq.spring;

import java.util.List;

/**
 * Rejects transactional messages when there is no database that could record the outcome across a
 * crash.
 */
final class NoDatabasePath implements CommitPath {

  @Override
  public PendingMessages hold(List<MessageDraft> messages) {
    throw new IllegalStateException(
        "a message was sent within a transaction, and the application has no DataSource that could"
            + " tell after a crash whether it committed, or has several of which none is @Primary."
            + " Give it one, mark the right one, or choose AFTER_COMMIT, which may lose messages");
  }
}
