package io.escrowmq.storage.jdbc.database;

import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLWarning;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLWarning;

/**
 * PostgreSQL has committed a transaction, but its wait for the synchronous standby was cancelled.
 * The outcome is unknown, because a failover can lose the transaction.
 */
public final class UnreplicatedCommitException extends SQLNonTransientConnectionException {
  private static final long serialVersionUID = 1;

  /** The warning's source. The warning has no SQLSTATE of its own, and its text is translated. */
  private static final String ROUTINE = "SyncRepWaitForLSN";

  private UnreplicatedCommitException(SQLWarning warning) {
    super(
        "the synchronous standby has not confirmed a commit: " + warning.getMessage(),
        "08007",
        warning);
  }

  /** Throws if a commit has this outcome, which PostgreSQL reports as a success with a warning. */
  static void throwIfReported(@Nullable SQLWarning warnings) throws UnreplicatedCommitException {
    for (SQLWarning warning = warnings; warning != null; warning = warning.getNextWarning()) {
      if (warning instanceof PSQLWarning postgres
          && ROUTINE.equals(postgres.getServerErrorMessage().getRoutine())) {
        throw new UnreplicatedCommitException(warning);
      }
    }
  }
}
