package io.escrowmq.saga;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** Transactions with nothing but JDBC. */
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
      } catch (Exception | Error e) { // whatever the application throws
        rollBack(connection, before, e);
        throw e;
      }
      connection.setAutoCommit(before);
      return result;
    }
  }

  /** Auto-commit stays off unless the rollback succeeds: to switch it on would commit. */
  private static void rollBack(Connection connection, boolean autoCommit, Throwable cause) {
    try {
      connection.rollback();
      connection.setAutoCommit(autoCommit);
    } catch (SQLException e) {
      cause.addSuppressed(e);
    }
  }
}
