package io.escrowmq.storage.jdbc;

import io.escrowmq.tables.GuestRoutinesContract;
import io.escrowmq.tables.ReceiverDriversContract;
import io.escrowmq.tables.RoutineUpgradeContract;
import io.escrowmq.tables.RoutineVerificationContract;
import io.escrowmq.tables.SqlRoutinesContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The SQL routines on MariaDB, in a database whose character set is not Unicode. */
@Tag("mariadb")
class MariaDbRoutinesIT extends SqlRoutinesContract {
  @Override
  protected String newSchema(Path name) {
    String url = MariaDbServer.urlFor(name);
    MariaDbServer.execute(url, "alter database character set latin1");
    return url;
  }

  @Nested
  class Guest extends GuestRoutinesContract {
    @Override
    protected String newSchema(Path name) {
      return MariaDbServer.urlFor(name);
    }
  }

  @Nested
  class Upgrade extends RoutineUpgradeContract {
    @Override
    protected String newSchema(Path name) {
      return MariaDbServer.urlFor(name);
    }
  }

  @Nested
  class Verification extends RoutineVerificationContract {
    @Override
    protected String newSchema(Path name) {
      return MariaDbServer.urlFor(name);
    }
  }

  @Nested
  class Drivers extends ReceiverDriversContract {
    @Override
    protected String newSchema(Path name) {
      return MariaDbServer.urlFor(name);
    }
  }
}
