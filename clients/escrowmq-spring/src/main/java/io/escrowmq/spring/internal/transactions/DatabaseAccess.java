package io.escrowmq.spring.internal.transactions;

import io.escrowmq.spring.internal.transactions.CurrentTransaction.Phase;
import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Action;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableLocator;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The tenants, connections and catalog queries of the application's database. Thread-safe. */
public final class DatabaseAccess {
  private static final Logger log = LoggerFactory.getLogger(DatabaseAccess.class);

  private final DataSource source;
  private final TableSchema schema;
  private final @Nullable Supplier<Map<String, DataSource>> listedTenants;
  private volatile @Nullable Long refusedWriteNanos;

  public DatabaseAccess(
      DataSource source,
      TableSchema schema,
      @Nullable Supplier<Map<String, DataSource>> listedTenants) {
    this.source = source;
    this.schema = schema;
    this.listedTenants = listedTenants;
  }

  public TableSchema schema() {
    return schema;
  }

  public boolean listsTenants() {
    return listedTenants != null;
  }

  /** Returns the listed tenants by name, or else this database unless it {@link #needsTenant}. */
  public Map<String, DatabaseAccess> tenants() {
    if (listedTenants == null) {
      return needsTenant() ? Map.of() : Map.of("", this);
    }
    Map<String, DatabaseAccess> all = new TreeMap<>();
    listedTenants.get().forEach((name, tenant) -> all.put(name, on(tenant)));
    return all;
  }

  public DataSource source() {
    return source;
  }

  /** Returns the database of one tenant. */
  public DatabaseAccess on(DataSource tenant) {
    return new DatabaseAccess(tenant, schema, null);
  }

  /** Returns the routing data source behind any of Spring's proxies. */
  public Optional<AbstractRoutingDataSource> routing() {
    DataSource target = source;
    while (target instanceof DelegatingDataSource proxy && proxy.getTargetDataSource() != null) {
      target = proxy.getTargetDataSource();
    }
    return target instanceof AbstractRoutingDataSource found
        ? Optional.of(found)
        : Optional.empty();
  }

  /** Returns whether the data source cannot connect, because this thread has no tenant. */
  public boolean needsTenant() {
    Optional<AbstractRoutingDataSource> routing = routing();
    try {
      if (routing.isPresent()) {
        // This call selects the target without taking a connection.
        boolean unused = routing.get().isWrapperFor(Connection.class);
      }
      return false;
    } catch (SQLException | RuntimeException e) { // any exception of the application's routing
      log.trace("The routing DataSource has no target for this thread", e);
      return true;
    }
  }

  public Phase phase() {
    return CurrentTransaction.phase(TransactionSynchronizationManager.getResource(target(source)));
  }

  /** Commits a write in a transaction of its own, while the thread has no open one. */
  public <T> T writeAlone(Action<T> action) throws SQLException {
    try {
      return OwnTransaction.run(target(source), action);
    } catch (SQLException | RuntimeException e) {
      recordIfReadOnly(e);
      throw e;
    }
  }

  private void recordIfReadOnly(Exception failure) {
    if (SqlErrors.isReadOnly(failure)) {
      refusedWriteNanos = System.nanoTime();
    }
  }

  /** Returns whether a write has recently failed, because its transaction was read-only. */
  public boolean hasRefusedWriteWithin(Duration time) {
    Long atNanos = refusedWriteNanos;
    return atNanos != null && System.nanoTime() - atNanos < time.toNanos();
  }

  /** Returns whether a connection of the pool is read-only. */
  public boolean isReadOnly() throws SQLException {
    return withAutoCommit(DatabaseAccess::refusesWrites);
  }

  /** Throws if the database is read-only. Evicts the pool's connections to a former primary. */
  public void requireWritable() throws SQLException {
    withAutoCommit(connection -> {
      if (refusesWrites(connection)) {
        throw SqlErrors.readOnly();
      }
      return true;
    });
  }

  private static boolean refusesWrites(Connection connection) throws SQLException {
    Dialect dialect = Dialect.of(connection);
    return connection.isReadOnly()
        || ((dialect == Dialect.POSTGRESQL || dialect == Dialect.MYSQL)
            && Sql.on(connection)
                .query("select " + dialect.isReplica(), row -> row.getInt(1))
                .contains(1));
  }

  /**
   * Runs EscrowMQ's own statements within the current transaction.
   *
   * @throws IllegalStateException if the current transaction does not belong to this database
   */
  public <T> T inTransaction(Action<T> action) throws SQLException {
    return withBoundConnection(connection -> {
      CurrentTransaction.find()
          .flatMap(CurrentTransaction::connection)
          .ifPresent(it -> it.proof().onStatement(true));
      return action.apply(WatchingProxy.targetOf(connection));
    });
  }

  /** Like {@link #inTransaction}, with the connection that the application has too. */
  public <T> T withBoundConnection(Action<T> action) throws SQLException {
    // Read the thread-bound resource before calling getConnection, which may itself bind one.
    @Nullable Object bound = TransactionSynchronizationManager.getResource(target(source));
    CurrentTransaction transaction = CurrentTransaction.find().orElse(null);
    if (transaction == null ? bound == null : !transaction.commits(bound)) {
      throw wrongDatabase();
    }
    Connection connection = DataSourceUtils.getConnection(target(source));
    try {
      if (transaction != null) {
        transaction.beforeUse();
      }
      if (connection.getAutoCommit()) {
        throw wrongDatabase();
      }
      return action.apply(connection);
    } catch (SQLException | RuntimeException e) {
      onFailedWrite(connection, e);
      throw e;
    } finally {
      DataSourceUtils.releaseConnection(connection, target(source));
    }
  }

  /** Evicts a transaction's connection after its end, if it leads to a former primary. */
  public void onFailedWrite(Connection connection, Exception failure) {
    recordIfReadOnly(failure);
    if (SqlErrors.isReadOnly(failure)
        && TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(new Eviction(connection, failure));
    }
  }

  /** Evicts after the rollback, which would otherwise fail and hide the original error. */
  private record Eviction(Connection connection, Exception failure)
      implements TransactionSynchronization {
    @Override
    public void afterCompletion(int status) {
      PooledConnections.evictIfReadOnly(connection, failure);
    }
  }

  private static IllegalStateException wrongDatabase() {
    return new IllegalStateException(
        "the current transaction does not belong to the database that is used for"
            + " messaging: its transaction manager uses another DataSource. Mark the correct"
            + " DataSource as @Primary, or send outside the transaction");
  }

  /** Returns the data source under which transaction managers bind their connections. */
  public static DataSource target(DataSource source) {
    DataSource inner =
        switch (source) {
          case TransactionAwareDataSourceProxy proxy -> proxy.getTargetDataSource();
          case WatchedDataSource watched -> watched.getTargetDataSource();
          default -> null;
        };
    return inner == null ? source : target(inner);
  }

  /** Runs a repeatable action on a connection of its own, in auto-commit mode. */
  public <T> T withAutoCommit(Action<T> action) throws SQLException {
    return PooledConnections.withAutoCommit(target(source), action);
  }

  /** Like {@link #withAutoCommit}, for an action on the journal. */
  public <T> T withJournal(Sql.Mapper<JournalTable, T> action) throws SQLException {
    return withAutoCommit(connection -> action.apply(new JournalTable(schema, connection)));
  }

  /**
   * Runs a query of the catalog. Uses the current transaction if there is one, because senders may
   * hold all connections of the pool, and otherwise the first tenant.
   */
  public <T> T inspect(Action<T> query) throws SQLException {
    if (phase() == Phase.OPEN) {
      return inTransaction(query);
    }
    return tenants().values().stream()
        .findFirst()
        .orElseThrow(() -> new SQLException("the application has no tenant"))
        .withAutoCommit(query);
  }

  /** Returns whether the table exists for each of the {@link #tenants}, and can be read. */
  public boolean hasTable(String name) throws SQLException {
    for (DatabaseAccess tenant : tenants().values()) {
      if (!tenant.withAutoCommit(connection -> exists(connection, name))) {
        return false;
      }
    }
    return true;
  }

  /** Returns the name of a messaging table for use in SQL. */
  public String qualified(String table) {
    return schema.qualify(table);
  }

  /** Returns whether the table exists, and has a row that meets an SQL condition. */
  public boolean hasRow(String table, String condition) throws SQLException {
    return withAutoCommit(connection ->
        exists(connection, table) && new TableLocator(schema, table).hasRow(connection, condition));
  }

  /** Returns whether the table exists, and throws if the application may not read it. */
  public boolean exists(Connection connection, String table) throws SQLException {
    return new TableLocator(schema, table).exists(connection);
  }
}
