package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.sql.SQLException;
import org.jdbi.v3.core.JdbiException;

/**
 * Retries work after serialization failures. A distributed database rolls a transaction back
 * whenever it cannot order it among others, at any statement or at the commit. This is normal, and
 * the work is simply repeated.
 */
public final class SerializationRetrier {

  /**
   * The maximum number of attempts, which take more than a second with their pauses. The limit is
   * high because each statement of a batch can fail: if one in ten does, a batch of twenty succeeds
   * only one time in eight.
   */
  private static final int MAX_ATTEMPTS = 400;

  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(1, 4);

  private SerializationRetrier() {}

  /** Work that has no effect if it fails. */
  @FunctionalInterface
  public interface Work<T> {
    T run() throws SQLException;
  }

  /** Runs the work, and retries it after each serialization failure. */
  public static <T> T withRetries(Work<T> work) throws SQLException {
    for (int attempt = 1; ; attempt++) {
      try {
        return work.run();
      } catch (SQLException | JdbiException e) {
        if (!pauseIfRetriable(e, attempt)) {
          throw SqlFailure.unwrap(e);
        }
      }
    }
  }

  /**
   * Whether a failure should be retried. Pauses briefly before returning true.
   *
   * @param attempt the number of the failed attempt, from 1
   */
  public static boolean pauseIfRetriable(Exception failure, int attempt) {
    if (!SqlFailure.isSerializationFailure(failure) || attempt >= MAX_ATTEMPTS) {
      return false;
    }
    if (attempt > 1) {
      BACKOFF.sleep(attempt - 1, TimeSource.system());
    }
    return true;
  }
}
