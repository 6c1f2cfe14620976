package io.escrowmq.journal;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a check-back for the local transaction arrived before the transaction recorded its
 * commit. The check-back was answered with a rollback, so the transaction must not commit. Roll it
 * back, and start again with another key. Also thrown if the table equates the key with the key of
 * another row.
 */
public final class LateCommitException extends SQLException {

  private static final long serialVersionUID = 1L;

  LateCommitException(String key, @Nullable String conflict) {
    super(
        conflict != null
            ? "transaction %s cannot commit, because %s".formatted(key, conflict)
            : "transaction %s took so long that the server checked back and dropped its messages: roll back and do the work again"
                .formatted(key));
  }
}
