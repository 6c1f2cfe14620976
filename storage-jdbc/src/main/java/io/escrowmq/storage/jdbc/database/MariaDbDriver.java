package io.escrowmq.storage.jdbc.database;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jspecify.annotations.Nullable;

/**
 * MariaDB Connector/J, for all products with MySQL's protocol. The engine's schemas are databases
 * (JDBC catalogs) in these products.
 */
record MariaDbDriver() implements DatabaseDriver {

  /**
   * The settings that all products have. The SQL mode is strict, because a database that truncates
   * values instead of rejecting them would lose data.
   */
  private static final String SESSION =
      "set autocommit = 1, sql_select_limit = 9223372036854775807,"
          + " sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION,ERROR_FOR_DIVISION_BY_ZERO'";

  /** The settings that TiDB or OceanBase may lack. */
  private static final List<String> OPTIONAL_SESSION =
      List.of(
          "completion_type = 'NO_CHAIN'",
          "sql_safe_updates = 0",
          "sql_big_selects = 1",
          // A conversion to a narrower character set replaces characters, even in strict mode.
          "character_set_connection = @@character_set_client");

  /** The error codes for an unknown variable and for an unsupported feature. */
  private static final Set<Integer> UNSUPPORTED_CODES = Set.of(1193, 1235);

  private static final List<String> READ_ONLY =
      List.of(
          "super_read_only",
          "read_only",
          "innodb_read_only",
          "transaction_read_only",
          "tx_read_only");

  private static final Set<String> OFF = Set.of("OFF", "0");

  @Override
  public Properties properties(JdbcOptions options, String role) {
    Properties properties = options.credentials();
    properties.setProperty("connectionAttributes", "program_name:escrowmq-" + role);
    properties.setProperty("connectTimeout", "3000");
    properties.setProperty("socketTimeout", "20000");
    properties.setProperty("tcpKeepAlive", "true");
    properties.setProperty("useServerPrepStmts", "true");
    properties.setProperty("useBulkStmts", "true");
    // As in other databases, row counts include all matched rows, whether or not they changed.
    properties.setProperty("useAffectedRows", "false");
    properties.setProperty("allowLocalInfile", "false");
    if (role.equals(ConnectionFactory.WRITER)) {
      properties.setProperty("allowMultiQueries", "true");
    }
    return properties;
  }

  /**
   * Returns one URL per host. Given all hosts, the JDBC driver would accept any host that responds,
   * even a replica with stale data.
   */
  @Override
  public List<String> hosts(JdbcUrl all) {
    String url = all.text();
    int begin = url.indexOf("//") + 2;
    int slash = url.lastIndexOf('/');
    int end = slash >= begin && slash > url.lastIndexOf(')') ? slash : url.length();
    List<String> hosts =
        Pattern.compile(",")
            .splitAsStream(url.substring(begin, end))
            .map(host -> "jdbc:mariadb://" + host + url.substring(end))
            .toList();
    return hosts.size() > 1 ? hosts : List.of(url);
  }

  @Override
  public void overrideDefaults(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(SESSION);
      for (String setting : OPTIONAL_SESSION) {
        try {
          statement.execute("set " + setting);
        } catch (SQLException e) {
          if (!UNSUPPORTED_CODES.contains(e.getErrorCode())) {
            throw e;
          }
        }
      }
    }
  }

  @Override
  public Optional<String> readOnlyReason(Connection connection) throws SQLException {
    Map<String, String> found = variables(connection, READ_ONLY);
    return READ_ONLY.stream()
        .filter(name -> !OFF.contains(found.getOrDefault(name, "OFF")))
        .findFirst()
        .map(name -> name + " = " + found.get(name));
  }

  /**
   * Reads only {@code read_only}, which {@code super_read_only} implies. The other variables do not
   * change during a session.
   */
  @Override
  public boolean hasBecomeReadOnly(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("select @@global.read_only")) {
      return row.next() && !OFF.contains(row.getString(1));
    }
  }

  /**
   * Returns true if the account or an active role has any global privilege. The privileges that
   * bypass {@code read_only} are all global, but differ between products and versions.
   */
  @Override
  public boolean mayBypassReadOnly(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("show grants")) {
      while (row.next()) {
        String grant = row.getString(1);
        if (grant.contains(" ON *.* ") && !grant.startsWith("GRANT USAGE ON ")) {
          return true;
        }
      }
      return false;
    } catch (SQLException e) {
      if (SqlFailure.of(e) == SqlFailure.RETRY) {
        throw e;
      }
      // A server without grant tables rejects the statement. A lost connection fails the next one.
      return true;
    }
  }

  private static Map<String, String> variables(Connection connection, Collection<String> names)
      throws SQLException {
    String query = "show variables where variable_name in ('" + String.join("', '", names) + "')";
    Map<String, String> values = new HashMap<>();
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(query)) {
      while (row.next()) {
        values.put(row.getString(1), row.getString(2));
      }
    }
    return values;
  }

  @Override
  public @Nullable String schema(Connection connection) throws SQLException {
    return connection.getCatalog();
  }

  @Override
  public void setSchema(Connection connection, String schema) throws SQLException {
    connection.setCatalog(schema);
  }

  @Override
  public String quoted(String schema) {
    return SchemaNames.quoted(schema).replace('"', '`');
  }

  @Override
  public String schemaGrantRemedy(String schema) {
    return "Run: grant select, insert, update, delete, create, alter, index, drop, create view,"
        + " show view on "
        + quoted(schema)
        + ".* to USER; and the same for the other shards. With partial_revokes = ON, MySQL does"
        + " not expand wildcards in grants.";
  }

  @Override
  public SqlDialect dialect(Handle handle, JdbcOptions options) throws SQLException {
    DatabaseProduct product = DatabaseProduct.of(handle);
    return product.isMariaDb() ? new MariaDbDialect(product) : new MySqlDialect(product);
  }

  @Override
  public void customize(Jdbi jdbi) {
    jdbi.setTemplateEngine(new LimitClauseRewriter());
  }
}
