package io.escrowmq.storage.jdbc.database;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jspecify.annotations.Nullable;

/**
 * Connects to the databases of one kind of URL, before the product behind the URL is known.
 * Stateless.
 */
sealed interface DatabaseDriver permits PostgresDriver, MariaDbDriver, H2Driver {

  /** Returns the driver's properties for this server's connections: timeouts and names. */
  Properties properties(JdbcOptions options, String role);

  /** Returns the properties that the URL cannot override. */
  default Map<String, String> fixedProperties() {
    return Map.of();
  }

  /**
   * Returns one URL per host, to be tried in order; or the unchanged URL if the JDBC driver itself
   * chooses among the hosts.
   */
  default List<String> hosts(JdbcUrl url) {
    return List.of(url.text());
  }

  /** Returns the parameters of the URL that are passed to the driver. */
  default Map<String, String> parameters(JdbcUrl url) {
    return url.parameters();
  }

  /** Applies the parameters of the URL that {@link #parameters} has left out. */
  default void configure(Handle handle, JdbcUrl url) {}

  /** Whether the connection's host accepts writes, and is therefore the right one among several. */
  default boolean acceptsWrites(Handle handle) {
    return true;
  }

  /**
   * Whether the database is embedded, so that a lock file in the data directory must exclude other
   * servers.
   */
  default boolean embedded() {
    return false;
  }

  /** Returns the schema of unqualified table names; null if there is none. */
  default @Nullable String schema(Connection connection) throws SQLException {
    return connection.getSchema();
  }

  default void setSchema(Connection connection, String schema) throws SQLException {
    connection.setSchema(schema);
  }

  /** Returns the name of a schema, quoted for statements. */
  default String quoted(String schema) {
    return SchemaNames.quoted(schema);
  }

  /** Adapts the engine's statements to the databases of this driver. */
  default void customize(Jdbi jdbi) {}

  /** Determines the dialect by querying the database. */
  SqlDialect dialect(Handle handle, JdbcOptions options) throws SQLException;

  static DatabaseDriver of(JdbcUrl url) {
    if (url.text().startsWith("jdbc:postgresql:")) {
      return new PostgresDriver();
    }
    return url.text().startsWith("jdbc:mariadb:") ? new MariaDbDriver() : new H2Driver();
  }
}
