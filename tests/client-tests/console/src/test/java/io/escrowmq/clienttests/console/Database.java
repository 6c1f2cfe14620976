package io.escrowmq.clienttests.console;

import io.escrowmq.dev.postgres.DevPostgres;
import java.util.List;

/** One PostgreSQL for all tests, started by its first use; it ends with the JVM. */
final class Database {

  private static final DevPostgres SERVER = DevPostgres.start();

  private Database() {}

  /** Returns the server settings for a store in the given schema. */
  static List<String> settings(String schema) {
    return List.of(
        "--escrowmq.storage.type=jdbc", "--escrowmq.storage.jdbc.url=" + SERVER.url(schema));
  }
}
