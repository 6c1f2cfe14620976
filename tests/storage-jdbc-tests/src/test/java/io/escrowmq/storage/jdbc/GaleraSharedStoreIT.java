package io.escrowmq.storage.jdbc;

import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Several servers on different nodes of a Galera cluster. */
@Tag("mariadb")
class GaleraSharedStoreIT extends JdbcSharedStoreContract {

  @Override
  Map<String, String> databaseOptions(int server) {
    return DatabaseEngine.galera(server).options(directory);
  }

  @Override
  void runScript() {
    String script = SchemaManager.sharedScript("mariadb", PostgresServer.schemaOf(directory), 2);
    MariaDbServer.execute(MariaDbServer.galeraUrlFor(directory, 0), script);
  }
}
