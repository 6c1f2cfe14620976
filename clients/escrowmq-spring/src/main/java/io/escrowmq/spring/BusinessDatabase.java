package io.escrowmq.spring;

import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** The application's own database, in whose transactions messages take part. Thread-safe. */
public final class BusinessDatabase {

  private static final Logger log = LoggerFactory.getLogger(BusinessDatabase.class);

  private final DataSource source;
  private final TableSchema schema;
  private final @Nullable EscrowTenants tenants;
  private final DatabaseAccess access;

  public BusinessDatabase(DataSource source) {
    this(source, TableSchema.DEFAULT, null);
  }

  private BusinessDatabase(DataSource source, TableSchema schema, @Nullable EscrowTenants tenants) {
    this.source = source;
    this.schema = schema;
    this.tenants = tenants;
    this.access =
        new DatabaseAccess(source, schema, tenants == null ? null : () -> sourcesOf(tenants));
  }

  private static Map<String, DataSource> sourcesOf(EscrowTenants tenants) {
    Map<String, DataSource> all = new HashMap<>();
    tenants.names().forEach(name -> all.put(name, new TenantDataSource(tenants, name)));
    return all;
  }

  /**
   * Returns a copy whose messaging tables are in the given schema, instead of the connection's
   * default schema. On MySQL and MariaDB, a schema is a database.
   *
   * @throws SetupException if the name is not a plain identifier
   */
  public BusinessDatabase withSchema(String name) {
    try {
      return new BusinessDatabase(source, TableSchema.of(name), tenants);
    } catch (IllegalArgumentException e) {
      throw new SetupException(String.valueOf(e.getMessage()), "Correct escrowmq.client.schema.");
    }
  }

  /** Returns a copy in which each of the listed tenants has its own messaging tables. */
  public BusinessDatabase withTenants(EscrowTenants listed) {
    return new BusinessDatabase(source, schema, listed);
  }

  /** Returns the schema of the messaging tables; empty for the connection's default schema. */
  public Optional<String> schema() {
    return schema.name();
  }

  /** Returns whether the application lists its tenants; see {@link #withTenants}. */
  public boolean listsTenants() {
    return tenants != null;
  }

  /**
   * Returns the database of each current tenant by name, for work outside the application's
   * transactions. If the application lists no tenants, the only entry is this database, with an
   * empty name; there is no entry if the data source cannot connect without a tenant.
   */
  public Map<String, BusinessDatabase> tenants() {
    Map<String, BusinessDatabase> all = new TreeMap<>();
    access
        .tenants()
        .forEach((name, it) ->
            all.put(
                name, tenants == null ? this : new BusinessDatabase(it.source(), schema, null)));
    return all;
  }

  /**
   * Returns whether the database is embedded in this process, as is common in development: H2,
   * HSQLDB or Derby.
   */
  public boolean isEmbedded() throws SQLException {
    Collection<BusinessDatabase> all = tenants().values();
    for (BusinessDatabase tenant : all) {
      try (Connection connection = tenant.source.getConnection()) {
        String url = connection.getMetaData().getURL();
        if (!url.matches("jdbc:(h2|hsqldb|derby):.*")
            || url.matches("jdbc:\\w+:(tcp|ssl|hsqls?|https?|//).*")) {
          return false;
        }
      }
    }
    return !all.isEmpty();
  }

  /**
   * Creates the messaging tables that are missing.
   *
   * @throws SQLException if the database rejects the statements
   */
  public void createTables() throws SQLException {
    for (ApplicationTable table : ApplicationTable.values()) {
      create(table);
    }
  }

  /**
   * Creates a table for each tenant that lacks it.
   *
   * @throws SQLException if the database rejects the statements
   */
  public void create(ApplicationTable table) throws SQLException {
    if (tenants == null && access.needsTenant()) {
      throw new SQLException(
          "the routing DataSource has no default target, and no EscrowTenants bean lists the"
              + " tenants");
    }
    for (BusinessDatabase tenant : tenants().values()) {
      tenant.createIfMissing(table);
    }
  }

  private void createIfMissing(ApplicationTable table) throws SQLException {
    if (access.hasTable(table.tableName())) {
      return;
    }
    try {
      access.withAutoCommit(connection -> {
        try (Statement statement = connection.createStatement()) {
          for (String sql : schema.statements(DatabaseVendor.of(connection), table)) {
            statement.execute(sql);
          }
        }
        return table;
      });
      log.info("Created the table {}", schema.qualify(table));
    } catch (SQLException e) {
      // Another instance, or another application on this database, may have created the table
      // concurrently.
      if (!access.hasTable(table.tableName())) {
        throw e;
      }
    }
  }

  /** Returns the connections and queries. Not part of the API. */
  public DatabaseAccess access() {
    return access;
  }

  /** Connects to one tenant from any thread, and reports every failure as an SQL exception. */
  private static final class TenantDataSource extends AbstractDataSource {

    private final EscrowTenants tenants;
    private final String name;

    TenantDataSource(EscrowTenants tenants, String name) {
      this.tenants = tenants;
      this.name = name;
    }

    @Override
    public Connection getConnection() throws SQLException {
      try {
        return tenants.connect(name);
      } catch (RuntimeException e) { // any exception of the application
        throw new SQLException("no connection for the tenant '" + name + "': " + e.getMessage(), e);
      }
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
      throw new SQLFeatureNotSupportedException("a tenant's connection has its own credentials");
    }
  }
}
