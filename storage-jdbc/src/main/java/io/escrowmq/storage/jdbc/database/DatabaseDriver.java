package io.escrowmq.storage.jdbc.database;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

  /**
   * Sets the session's search path to the URL's schema, or else to {@code previous}, or else to the
   * current default. Returns the search path; null if the database has none.
   */
  default @Nullable String setSearchPath(Handle handle, JdbcUrl url, @Nullable String previous) {
    return null;
  }

  /**
   * Overrides the inherited session settings that would change results or lose commits. Uses plain
   * JDBC, because a Jdbi handle remembers the auto-commit mode that it finds at its creation.
   */
  default void overrideDefaults(Connection connection) throws SQLException {}

  /** Returns the setting that makes the connection's host read-only, if there is one. */
  default Optional<String> readOnlyReason(Connection connection) throws SQLException {
    return Optional.empty();
  }

  /** A cheap form of {@link #readOnlyReason}, for a connection whose host has accepted writes. */
  default boolean hasBecomeReadOnly(Connection connection) throws SQLException {
    return readOnlyReason(connection).isPresent();
  }

  /** Like {@link #readOnlyReason}, but uses only the settings that the host has sent unasked. */
  default Optional<String> reportedReadOnlyReason(Connection connection) throws SQLException {
    return Optional.empty();
  }

  /** Throws if the connection's last commit has succeeded without the configured replication. */
  default void requireReplicated(Connection connection) throws SQLException {}

  /** Whether the session's account may be able to write on a read-only host. */
  default boolean mayBypassReadOnly(Connection connection) throws SQLException {
    return false;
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

  /** Returns the remedy for a role that may not create or use the schema of a shard. */
  default String schemaGrantRemedy(String schema) {
    return "Run: grant connect, create on database DATABASE to USER; or have an administrator run the script"
        + " of ./mq storage ddl --shards, and set escrowmq.storage.jdbc.schema=validate.";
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
