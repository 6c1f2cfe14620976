package io.escrowmq.storage.jdbc;

import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Several servers on one MariaDB. */
@Tag("mariadb")
class MariaDbSharedStoreIT extends JdbcSharedStoreContract {

  @Override
  Map<String, String> databaseOptions(int server) {
    return DatabaseEngine.mariaDb().options(directory);
  }

  @Override
  void runScript() {
    String script = SchemaManager.sharedScript("mariadb", PostgresServer.schemaOf(directory), 2);
    MariaDbServer.execute(MariaDbServer.urlFor(directory), script);
  }
}
