package io.escrowmq.storage.jdbc;

import io.escrowmq.tables.GuestRoutinesContract;
import io.escrowmq.tables.ReceiverDriversContract;
import io.escrowmq.tables.RoutineUpgradeContract;
import io.escrowmq.tables.RoutineVerificationContract;
import io.escrowmq.tables.SqlRoutinesContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Nested;

/** The SQL routines on PostgreSQL. */
class PostgresRoutinesIT extends SqlRoutinesContract {
  @Override
  protected String newSchema(Path name) {
    return PostgresServer.urlFor(name);
  }

  @Nested
  class Guest extends GuestRoutinesContract {
    @Override
    protected String newSchema(Path name) {
      return PostgresServer.urlFor(name);
    }
  }

  @Nested
  class Upgrade extends RoutineUpgradeContract {
    @Override
    protected String newSchema(Path name) {
      return PostgresServer.urlFor(name);
    }
  }

  @Nested
  class Verification extends RoutineVerificationContract {
    @Override
    protected String newSchema(Path name) {
      return PostgresServer.urlFor(name);
    }
  }

  @Nested
  class Drivers extends ReceiverDriversContract {
    @Override
    protected String newSchema(Path name) {
      return PostgresServer.urlFor(name);
    }
  }
}
