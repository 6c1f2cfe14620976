package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.internal.GuardedInsert;
import java.sql.Connection;
import java.sql.SQLException;

/** A listener's inbox row that waits in a {@link WatchedConnection} for the commit's round trip. */
public interface DeferredRow {

  /** Writes the row, because it cannot wait any longer. Throws for a duplicate. */
  void write(Connection connection) throws SQLException;

  /** Returns the statement that is now sent with the commit, and that fails for a duplicate. */
  GuardedInsert beforeCommit();

  /** Called if the database has refused that statement or a later one, and skipped the commit. */
  void onRefusal(SQLException failure);
}
