package io.escrowmq.storage.jdbc;

import io.escrowmq.tables.SqlRoutinesContract;
import java.nio.file.Path;

/** The SQL routines on PostgreSQL. */
class PostgresRoutinesIT extends SqlRoutinesContract {
  @Override
  protected String newSchema(Path name) {
    return PostgresServer.urlFor(name);
  }
}
