package io.escrowmq.journal;

import java.sql.SQLException;

/**
 * The server asked what became of the local transaction before that had said it, and was told that
 * it will not commit. So it must not: roll it back, and begin again under another key.
 */
public final class LateCommitException extends SQLException {

  private static final long serialVersionUID = 1L;

  LateCommitException(String key) {
    super(
        ("transaction %s took so long that the server asked about it and dropped its"
                + " messages: roll back and do the work again")
            .formatted(key));
  }
}
