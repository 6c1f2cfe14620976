package io.escrowmq.outbox;

import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;
import org.junit.jupiter.api.Nested;

class H2OutboxTest extends OutboxContract {
  @Override
  TestDatabase newDatabase() throws SQLException {
    return TestDatabase.h2("Regular;IGNORECASE=TRUE", DatabaseVendor.H2);
  }

  @Nested
  class Sends extends SendContract {
    @Override
    TestDatabase newDatabase() throws SQLException {
      return H2OutboxTest.this.newDatabase();
    }
  }
}
