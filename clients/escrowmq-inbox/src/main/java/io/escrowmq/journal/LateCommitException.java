package io.escrowmq.journal;

import java.sql.SQLException;

/**
 * Thrown if a check-back for the local transaction arrived before the transaction recorded its
 * commit. The check-back was answered with a rollback, so the transaction must not commit. Roll it
 * back, and start again with another key.
 */
public final class LateCommitException extends SQLException {

  private static final long serialVersionUID = 1L;

  LateCommitException(String key) {
    super(
        ("transaction %s took so long that the server checked back and dropped its messages:"
                + " roll back and do the work again")
            .formatted(key));
  }
}
