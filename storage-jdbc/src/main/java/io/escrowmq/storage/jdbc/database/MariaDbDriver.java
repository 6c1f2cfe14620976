package io.escrowmq.storage.jdbc.database;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jspecify.annotations.Nullable;

/**
 * MariaDB Connector/J, for all products with MySQL's protocol. The engine's schemas are databases
 * (JDBC catalogs) in these products.
 */
record MariaDbDriver() implements DatabaseDriver {

  static final String SQL_MODE =
      "sql_mode='STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION,ERROR_FOR_DIVISION_BY_ZERO'";

  private static final String READ_ONLY =
      "show global variables where variable_name in ('read_only', 'innodb_read_only')";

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
    // Use a strict SQL mode, because a database that truncates values instead of rejecting them
    // would lose data.
    properties.setProperty("sessionVariables", SQL_MODE);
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
  public boolean acceptsWrites(Handle handle) {
    return handle.select(READ_ONLY).map((row, _) -> row.getString(2)).list().stream()
        .allMatch(List.of("OFF", "0")::contains);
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
  public SqlDialect dialect(Handle handle, JdbcOptions options) throws SQLException {
    DatabaseProduct product = DatabaseProduct.of(handle);
    return product.isMariaDb() ? new MariaDbDialect(product) : new MySqlDialect(product);
  }

  @Override
  public void customize(Jdbi jdbi) {
    jdbi.setTemplateEngine(new LimitClauseRewriter());
  }
}
