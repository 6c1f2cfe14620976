package io.escrowmq.storage.jdbc;

import io.escrowmq.dev.mariadb.DevMySql;
import java.nio.file.Path;

/** One MySQL for all tests of a JVM, with a database per store. */
final class MySqlServer {

  private MySqlServer() {}

  static DevMySql shared() {
    return Running.SERVER;
  }

  /** The URL of the database that belongs to this store; it is created if need be. */
  static String urlFor(Path store) {
    return shared().url(PostgresServer.schemaOf(store));
  }

  /** The administrator's URL of the same database. */
  static String adminUrlFor(Path store) {
    String _ = urlFor(store);
    return shared().adminUrl(PostgresServer.schemaOf(store));
  }

  /** Runs a script as the administrator, in the database of this store. */
  static void execute(Path store, String script) {
    MariaDbServer.execute(adminUrlFor(store), script);
  }

  /** Started by the first use; it ends with the JVM. */
  private static final class Running {
    private static final DevMySql SERVER = DevMySql.start();
  }
}
