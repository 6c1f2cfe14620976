package io.escrowmq.storage.jdbc;

import io.escrowmq.tables.GuestRoutinesContract;
import io.escrowmq.tables.ReceiverDriversContract;
import io.escrowmq.tables.RoutineUpgradeContract;
import io.escrowmq.tables.RoutineVerificationContract;
import io.escrowmq.tables.SqlRoutinesContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The SQL routines on MySQL, with the binary log and a user without SUPER. */
@Tag("mysql")
class MySqlRoutinesIT extends SqlRoutinesContract {
  @Override
  protected String newSchema(Path name) {
    MySqlServer.execute(
        name,
        "create user routines; grant all on " + PostgresServer.schemaOf(name) + ".* to routines");
    return MySqlServer.adminUrlFor(name).replace("user=root", "user=routines");
  }

  @Nested
  class Guest extends GuestRoutinesContract {
    @Override
    protected String newSchema(Path name) {
      return MySqlServer.adminUrlFor(name);
    }
  }

  @Nested
  class Upgrade extends RoutineUpgradeContract {
    @Override
    protected String newSchema(Path name) {
      return MySqlServer.adminUrlFor(name);
    }
  }

  @Nested
  class Verification extends RoutineVerificationContract {
    @Override
    protected String newSchema(Path name) {
      return MySqlServer.adminUrlFor(name);
    }
  }

  @Nested
  class Drivers extends ReceiverDriversContract {
    @Override
    protected String newSchema(Path name) {
      return MySqlServer.adminUrlFor(name);
    }
  }
}
