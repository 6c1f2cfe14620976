package io.escrowmq.saga;

import java.sql.Connection;
import javax.sql.DataSource;

/**
 * Runs transactions in the database that holds a service's effects and the table {@code
 * escrow_step}. Thread-safe.
 */
public interface LocalTransactions {
  /** The work of one transaction. */
  @FunctionalInterface
  interface Work<T> {
    /** Does the work. It must neither commit nor roll back. */
    T on(Connection connection) throws Exception;
  }

  /**
   * Runs the work in a new transaction and commits. If the work throws, rolls back and rethrows.
   */
  <T> T run(Work<T> work) throws Exception;

  /** Returns an implementation that uses a separate connection for each transaction. */
  static LocalTransactions of(DataSource database) {
    return new PlainTransactions(database);
  }
}
