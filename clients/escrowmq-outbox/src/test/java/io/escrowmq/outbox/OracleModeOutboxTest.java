package io.escrowmq.outbox;

import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;

/** Runs Oracle's statements on H2, which has other locks and plans than the real database. */
class OracleModeOutboxTest extends OutboxContract {
  @Override
  TestDatabase newDatabase() throws SQLException {
    return TestDatabase.h2("Oracle;IGNORECASE=TRUE", DatabaseVendor.ORACLE);
  }
}
