package io.escrowmq.outbox;

import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;

/** Runs SQL Server's statements on H2, which ignores their table hints. */
class SqlServerModeOutboxTest extends OutboxContract {
  @Override
  TestDatabase newDatabase() throws SQLException {
    return TestDatabase.h2("MSSQLServer;IGNORECASE=TRUE", DatabaseVendor.SQL_SERVER);
  }
}
