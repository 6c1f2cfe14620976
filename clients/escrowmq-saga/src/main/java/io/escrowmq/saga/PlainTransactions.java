package io.escrowmq.saga;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Runs transactions with plain JDBC. */
record PlainTransactions(DataSource database) implements LocalTransactions {
  @Override
  public <T> T run(Work<T> work) throws Exception {
    try (Connection connection = database.getConnection()) {
      boolean before = connection.getAutoCommit();
      connection.setAutoCommit(false);
      T result;
      try {
        result = work.on(connection);
        connection.commit();
      } catch (Exception | Error e) { // any exception from the application
        rollBack(connection, before, e);
        throw e;
      }
      connection.setAutoCommit(before);
      return result;
    }
  }

  /**
   * Rolls back. Auto-commit is restored only if the rollback succeeds, because enabling it would
   * commit the open transaction.
   */
  private static void rollBack(Connection connection, boolean autoCommit, Throwable cause) {
    try {
      connection.rollback();
      connection.setAutoCommit(autoCommit);
    } catch (SQLException e) {
      cause.addSuppressed(e);
    }
  }
}
