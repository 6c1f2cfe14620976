package io.escrowmq.spring.internal.database;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.EscrowTenants;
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
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** The application's own database, in whose transactions messages take part. Thread-safe. */
public record ApplicationDatabase(DatabaseAccess access) {

  private static final Logger log = LoggerFactory.getLogger(ApplicationDatabase.class);

  public ApplicationDatabase(DataSource source) {
    this(new BusinessDatabase(source));
  }

  public ApplicationDatabase(BusinessDatabase declared) {
    this(
        new DatabaseAccess(
            declared.source(),
            declared.schema().map(TableSchema::of).orElse(TableSchema.DEFAULT),
            declared
                .tenants()
                .<Supplier<Map<String, DataSource>>>map(it -> () -> sourcesOf(it))
                .orElse(null)));
  }

  public Optional<String> schema() {
    return access.schema().name();
  }

  public boolean listsTenants() {
    return access.listsTenants();
  }

  /** See {@link DatabaseAccess#tenants}. */
  public Map<String, ApplicationDatabase> tenants() {
    Map<String, ApplicationDatabase> all = new TreeMap<>();
    access.tenants().forEach((name, it) -> all.put(name, new ApplicationDatabase(it)));
    return all;
  }

  private static Map<String, DataSource> sourcesOf(EscrowTenants tenants) {
    Map<String, DataSource> all = new HashMap<>();
    tenants.names().forEach(name -> all.put(name, new TenantDataSource(tenants, name)));
    return all;
  }

  /**
   * Returns whether the database is embedded in this process, as is common in development: H2,
   * HSQLDB or Derby.
   */
  public boolean isEmbedded() throws SQLException {
    Collection<ApplicationDatabase> all = tenants().values();
    for (ApplicationDatabase tenant : all) {
      try (Connection connection = tenant.access.source().getConnection()) {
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
    if (!listsTenants() && access.needsTenant()) {
      throw new SQLException(
          "the routing DataSource has no default target, and no EscrowTenants bean lists the"
              + " tenants");
    }
    for (ApplicationDatabase tenant : tenants().values()) {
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
          for (String sql : access.schema().statements(DatabaseVendor.of(connection), table)) {
            statement.execute(sql);
          }
        }
        return table;
      });
      log.info("Created the table {}", access.schema().qualify(table));
    } catch (SQLException e) {
      // Another instance, or another application on this database, may have created the table
      // concurrently.
      if (!access.hasTable(table.tableName())) {
        throw e;
      }
    }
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
