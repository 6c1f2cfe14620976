package io.escrowmq.storage.jdbc.cost;

import io.escrowmq.dev.mariadb.DevMariaDb;
import org.junit.jupiter.api.Tag;

/** Bounds the rows that each statement examines on MariaDB, which has another optimizer. */
@Tag("mariadb")
final class MariaDbStatementCostIT extends StatementCostContract {
  @Override
  MeteredDatabase startDatabase() {
    DevMariaDb server = DevMariaDb.start(MeteredMySql.OPTIONS.toArray(String[]::new));
    return new MeteredMySql("mariadb", server.url("cost"), server::close);
  }
}
