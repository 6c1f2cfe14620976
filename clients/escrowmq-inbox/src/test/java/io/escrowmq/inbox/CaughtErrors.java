package io.escrowmq.inbox;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.tables.internal.Dialect;
import java.sql.Connection;
import java.sql.SQLException;

/** SQL errors that an application catches, although they end its transaction. */
public final class CaughtErrors {

  private CaughtErrors() {}

  /** On PostgreSQL, any error aborts the transaction. Elsewhere, a deadlock acts as a rollback. */
  public static void endTransaction(Connection connection) throws SQLException {
    if (Dialect.of(connection) == Dialect.POSTGRESQL) {
      assertThatThrownBy(() -> InboxContract.run(connection, "select 1 / 0"))
          .isInstanceOf(SQLException.class);
    } else {
      connection.rollback();
    }
  }
}
