package io.escrowmq.storage.jdbc.database;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.jdbi.v3.core.Handle;
import org.jspecify.annotations.Nullable;

/**
 * How to reach the databases of one kind of URL, before anybody knows which product answers there.
 * Stateless.
 */
sealed interface Driver permits PostgresDriver, MariaDbDriver, H2Driver {

  /** The driver's words for this server's connections: time-outs and names. */
  Properties properties(JdbcOptions options, String role);

  /** Properties that the URL cannot change. */
  default Map<String, String> fixedProperties() {
    return Map.of();
  }

  /** The URLs to try in turn; one, if the driver chooses among several hosts itself. */
  default List<String> hosts(JdbcUrl url) {
    return List.of(url.text());
  }

  /** Whether one of several hosts is the right one. */
  default boolean takesWrites(Handle handle) {
    return true;
  }

  /** True if a lock file in the data directory has to keep other servers away. */
  default boolean embedded() {
    return false;
  }

  /** Where tables are whose names stand alone; null if nowhere. */
  default @Nullable String schema(Connection connection) throws SQLException {
    return connection.getSchema();
  }

  default void setSchema(Connection connection, String schema) throws SQLException {
    connection.setSchema(schema);
  }

  /** The name of a schema as it goes into statements. */
  default String quoted(String schema) {
    return SchemaNames.quoted(schema);
  }

  /** Asks the database what it is. */
  Dialect dialect(Handle handle, JdbcOptions options) throws SQLException;

  static Driver of(JdbcUrl url) {
    if (url.text().startsWith("jdbc:postgresql:")) {
      return new PostgresDriver();
    }
    return url.text().startsWith("jdbc:mariadb:") ? new MariaDbDriver() : new H2Driver();
  }
}
