package io.escrowmq.outbox;

import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;

class H2OutboxTest extends OutboxContract {
  @Override
  TestDatabase newDatabase() throws SQLException {
    return TestDatabase.h2("Regular;IGNORECASE=TRUE", DatabaseVendor.H2);
  }
}
