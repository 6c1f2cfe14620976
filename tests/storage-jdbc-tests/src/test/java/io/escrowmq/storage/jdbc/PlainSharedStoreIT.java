package io.escrowmq.storage.jdbc;

import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.util.Map;

/** Several servers on a database without advisory locks. */
class PlainSharedStoreIT extends JdbcSharedStoreContract {

  @Override
  Map<String, String> databaseOptions(int server) {
    return DatabaseEngine.plain().options(directory);
  }

  @Override
  void runScript() {
    String script =
        SchemaManager.sharedScript("postgresql-plain", PostgresServer.schemaOf(directory), 2);
    PostgresServer.execute(PostgresServer.plainUrlFor(directory), script);
  }
}
