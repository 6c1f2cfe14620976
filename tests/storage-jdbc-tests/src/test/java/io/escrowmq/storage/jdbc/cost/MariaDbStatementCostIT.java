package io.escrowmq.storage.jdbc.cost;

import io.escrowmq.dev.mariadb.DevMariaDb;
import org.junit.jupiter.api.Tag;

/** Bounds the rows that each statement examines on MariaDB, which has another optimizer. */
@Tag("mariadb")
final class MariaDbStatementCostIT extends StatementCostContract {
  @Override
  MeteredDatabase startDatabase() {
    DevMariaDb server = DevMariaDb.start(MeteredMySql.OPTIONS.toArray(String[]::new));
    // MariaDB keeps no digests of prepared statements.
    String url = server.url("cost") + "&useServerPrepStmts=false&useBulkStmts=false";
    return new MeteredMySql("mariadb", url, server::close);
  }
}
