package io.escrowmq.saga;

import java.sql.Connection;
import javax.sql.DataSource;

/**
 * The transactions of the database in which a service has its effects and the table {@code
 * escrow_step}. Thread-safe.
 */
public interface LocalTransactions {
  /** What is done in one. */
  @FunctionalInterface
  interface Work<T> {
    /** Neither commits nor rolls back. */
    T on(Connection connection) throws Exception;
  }

  /**
   * Does the work in a new transaction and commits. If it throws, rolls back and throws the same.
   */
  <T> T run(Work<T> work) throws Exception;

  /** With a connection of its own for each. */
  static LocalTransactions of(DataSource database) {
    return new PlainTransactions(database);
  }
}
