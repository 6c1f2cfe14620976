package io.escrowmq.storage.jdbc;

import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Several servers on one MySQL. */
@Tag("mysql")
class MySqlSharedStoreIT extends JdbcSharedStoreContract {

  @Override
  Map<String, String> databaseOptions(int server) {
    return DatabaseEngine.mySql().options(directory);
  }

  @Override
  String administratorUrl() {
    return MySqlServer.adminUrlFor(directory);
  }

  @Override
  void runScript() {
    String script = SchemaManager.sharedScript("mysql", PostgresServer.schemaOf(directory), 2);
    MySqlServer.execute(directory, script);
  }
}
