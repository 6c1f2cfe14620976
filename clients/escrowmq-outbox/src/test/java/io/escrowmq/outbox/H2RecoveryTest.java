package io.escrowmq.outbox;

import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;

class H2RecoveryTest extends RecoveryContract {
  @Override
  TestDatabase newDatabase() throws SQLException {
    return TestDatabase.h2("Regular", DatabaseVendor.H2);
  }
}
