package io.escrowmq.storage.jdbc.database;

import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jdbi.v3.core.JdbiException;

/**
 * A distributed database rolls a transaction back whenever it cannot order it among others, at any
 * statement and at the commit. That is no fault: the work is done again.
 */
public final class SerializationFailures {

  /**
   * With the pauses, more than a second of nothing but such failures. They are many because each
   * statement of a batch can fail: if one of ten does, a batch with twenty gets through one time in
   * eight.
   */
  private static final int MOST_ATTEMPTS = 400;

  private static final long LONGEST_PAUSE_MS = 3;

  private SerializationFailures() {}

  /** Work that leaves nothing behind when it fails. */
  @FunctionalInterface
  public interface Work<T> {
    T run() throws SQLException;
  }

  /** Does the work, and again after each serialization failure. */
  public static <T> T repeated(Work<T> work) throws SQLException {
    for (int attempt = 1; ; attempt++) {
      try {
        return work.run();
      } catch (SQLException | JdbiException e) {
        if (!again(e, attempt)) {
          throw SqlFailure.unwrap(e);
        }
      }
    }
  }

  /**
   * True, after a short pause, if a failure is worth another one.
   *
   * @param attempt the one that failed, from 1
   */
  public static boolean again(Exception failure, int attempt) {
    if (!SqlFailure.isSerializationFailure(failure) || attempt >= MOST_ATTEMPTS) {
      return false;
    }
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(Math.min(attempt - 1L, LONGEST_PAUSE_MS)));
    return true;
  }
}
