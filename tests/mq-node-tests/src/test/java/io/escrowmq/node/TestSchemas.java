package io.escrowmq.node;

import io.escrowmq.dev.postgres.DevPostgres;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicInteger;

/** Schemas in a PostgreSQL that starts at the first use, and ends with the JVM. */
final class TestSchemas {
  private static final DevPostgres POSTGRES = DevPostgres.start();
  private static final AtomicInteger SCHEMAS = new AtomicInteger();

  private TestSchemas() {}

  static String freshUrl() {
    return POSTGRES.url("bank" + SCHEMAS.incrementAndGet());
  }

  static String schemaOf(String url) {
    return url.substring(url.lastIndexOf('=') + 1);
  }

  static Connection connect(String url) throws SQLException {
    Connection connection = DriverManager.getConnection(url);
    connection.setAutoCommit(false);
    return connection;
  }

  static void execute(String url, String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
