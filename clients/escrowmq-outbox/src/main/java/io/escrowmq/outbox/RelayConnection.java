package io.escrowmq.outbox;

import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.ConfirmedCommit;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the relay's statements on a connection that is borrowed on demand. Each statement
 * commits in its own round trip, so a paused process holds no row lock. Not thread-safe.
 */
final class RelayConnection implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RelayConnection.class);

  private static final int UNCHANGED = -1;

  /** The bits of Galera's {@code wsrep_sync_wait} for queries, updates and deletes. */
  private static final int SYNC_WAIT_BITS = 3;

  /**
   * Makes the commit durable, and the plan independent of statistics, which are mostly those of an
   * empty table. The settings end with the transaction, so the pool's sessions do not change. The
   * first column shows a replica, and the second a synchronous standby.
   */
  private static final String POSTGRESQL_PREFIX =
      """
      begin isolation level read committed;
      select %s, current_setting('synchronous_standby_names') <> '', set_config('client_min_messages', 'warning', true),
        set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
        set_config('enable_sort', 'off', true), set_config('jit', 'off', true),
        set_config('synchronous_commit', replace(current_setting('synchronous_commit'), 'off', 'on'), true);
      """
          .formatted(Dialect.POSTGRESQL.isReplica());

  private final DataSource dataSource;

  /** MySQL's {@code server_id} for each physical connection that has reached a primary. */
  private final Map<Connection, Long> serverIds = new WeakHashMap<>();

  /** Restores the pool's settings of the borrowed connection. */
  private final Deque<Reset> resets = new ArrayDeque<>();

  private long primaryId;
  private @Nullable Connection borrowed;
  private Dialect dialect = Dialect.H2;
  private boolean hasStandby;
  private boolean isolationChecked;
  private boolean galeraChecked;
  private int poolSyncWait = UNCHANGED;

  RelayConnection(DataSource dataSource) {
    this.dataSource = dataSource;
  }

  Dialect dialect() throws SQLException {
    connection();
    return dialect;
  }

  /** Whether the last statement's server, on PostgreSQL, has a synchronous standby. */
  boolean hasStandby() {
    return hasStandby;
  }

  /** Reads properties of the connection or of its server. */
  <T> T inspect(Sql.Mapper<Connection, T> reader) throws SQLException {
    return reader.apply(connection());
  }

  /** Runs a query, and fails on a replica, where even an empty result may be wrong. */
  <T> List<T> query(
      String sql, List<? extends @Nullable Object> values, Sql.Mapper<ResultSet, T> mapper)
      throws SQLException {
    verifyIfOtherServer();
    return execute(sql, values, true, statement -> Sql.rows(statement.getResultSet(), mapper));
  }

  /** Runs a query whose result may be stale. */
  <T> List<T> queryAnyServer(
      String sql, List<? extends @Nullable Object> values, Sql.Mapper<ResultSet, T> mapper)
      throws SQLException {
    return execute(sql, values, false, statement -> Sql.rows(statement.getResultSet(), mapper));
  }

  int update(String sql, List<? extends @Nullable Object> values) throws SQLException {
    verifyIfOtherServer();
    return execute(sql, values, true, Statement::getUpdateCount);
  }

  /**
   * After a switchover, a pool has connections to both servers. The server of the previous
   * statement needs no verification, because that server has all of the relay's writes.
   */
  private void verifyIfOtherServer() throws SQLException {
    if (dialect() == Dialect.MYSQL
        && serverIds.getOrDefault(connection().unwrap(Connection.class), -1L) != primaryId) {
      verifyPrimary();
    }
  }

  /** Fails on a read-only MySQL or MariaDB, which still accepts the writes of a privileged user. */
  void verifyPrimary() throws SQLException {
    if (dialect() == Dialect.MYSQL) {
      String sql = "select " + dialect.isReplica() + ", @@global.server_id";
      primaryId = queryAnyServer(sql, List.of(), row -> fromPrimary(row).getLong(2)).get(0);
      serverIds.put(connection().unwrap(Connection.class), primaryId);
    }
  }

  /** Returns a row whose first column is {@link Dialect#isReplica}, unless that column is 1. */
  static ResultSet fromPrimary(ResultSet row) throws SQLException {
    if (row.getInt(1) != 0) {
      throw SqlErrors.readOnly();
    }
    return row;
  }

  /**
   * Like {@link #update}, without gap locks. At REPEATABLE READ, MySQL locks the gap after the last
   * row of a page even for an access by primary key, so inserts would wait for the commit.
   */
  int updateRows(String sql, List<? extends @Nullable Object> values) throws SQLException {
    if (dialect() == Dialect.MYSQL) {
      // This form applies only to the next transaction.
      update("set transaction isolation level read committed", List.of());
    }
    return update(sql, values);
  }

  /**
   * Ensures that queries return only committed rows. On MySQL the check costs a round trip, so the
   * caller makes it only after finding rows.
   *
   * @return whether the isolation level was changed, so that earlier results are invalid
   */
  boolean correctIsolation() throws SQLException {
    Connection connection = connection();
    if (isolationChecked || dialect == Dialect.POSTGRESQL) {
      return false;
    }
    int level = connection.getTransactionIsolation();
    // With auto-commit, a query of InnoDB takes no locks at any level.
    boolean wrong =
        dialect == Dialect.MYSQL
            ? level == Connection.TRANSACTION_READ_UNCOMMITTED
            : level != Connection.TRANSACTION_READ_COMMITTED;
    if (wrong) {
      resets.push(() -> connection.setTransactionIsolation(level));
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    }
    isolationChecked = true;
    return wrong;
  }

  private <T> T execute(
      String sql,
      List<? extends @Nullable Object> values,
      boolean needsPrimary,
      Sql.Mapper<Statement, T> reader)
      throws SQLException {
    Connection connection = connection();
    Sql.Mapper<PreparedStatement, T> afterPrefix =
        statement -> {
          statement.getMoreResults();
          hasStandby =
              Sql.rows(
                      statement.getResultSet(),
                      row -> (needsPrimary ? fromPrimary(row) : row).getBoolean(2))
                  .getFirst();
          statement.getMoreResults();
          return reader.apply(statement);
        };
    Sql.Mapper<PreparedStatement, T> alone =
        statement -> {
          if (dialect == Dialect.ORACLE) {
            statement.setFetchSize(RowStore.MAX_PAGE_ROWS);
          }
          statement.execute();
          return reader.apply(statement);
        };
    try {
      return dialect == Dialect.POSTGRESQL
          ? ConfirmedCommit.withStatements(
              connection, POSTGRESQL_PREFIX + sql, afterPrefix, values.toArray())
          : Sql.on(connection).run(sql, alone, values.toArray());
    } catch (SQLException e) {
      recover(connection, e);
      throw e;
    }
  }

  private void recover(Connection connection, SQLException failure) {
    try {
      if (!PooledConnections.evictIfReadOnly(connection, failure)
          && (dialect == Dialect.POSTGRESQL || dialect == Dialect.MYSQL)) {
        run(connection, "rollback");
      }
    } catch (SQLException e) {
      failure.addSuppressed(e);
    }
  }

  private Connection connection() throws SQLException {
    if (borrowed != null) {
      return borrowed;
    }
    Connection connection = dataSource.getConnection();
    borrowed = connection;
    isolationChecked = false;
    resets.push(PooledConnections.limitWaits(connection));
    dialect = Dialect.of(DatabaseVendor.of(connection));
    PooledConnections.correctAutoCommit(connection);
    if (!connection.getAutoCommit()) {
      resets.push(() -> connection.setAutoCommit(false));
      connection.setAutoCommit(true);
    }
    if (dialect == Dialect.MYSQL) {
      preventStaleReads(connection);
    } else {
      correctIsolation();
    }
    return connection;
  }

  /** A Galera node may still have rows that the relay has deleted through another node. */
  private void preventStaleReads(Connection connection) throws SQLException {
    if (!galeraChecked && variable("wsrep_on").contains("ON")) {
      int bits = Integer.parseInt(variable("wsrep_sync_wait").get(0));
      poolSyncWait = (bits & SYNC_WAIT_BITS) == SYNC_WAIT_BITS ? UNCHANGED : bits;
    }
    galeraChecked = true;
    if (poolSyncWait != UNCHANGED) {
      resets.push(() -> run(connection, "set wsrep_sync_wait = " + poolSyncWait));
      run(connection, "set wsrep_sync_wait = " + SYNC_WAIT_BITS);
    }
  }

  private List<String> variable(String name) throws SQLException {
    return queryAnyServer("show variables like '" + name + "'", List.of(), row -> row.getString(2));
  }

  private static void run(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Returns the connection with the pool's settings. The next statement borrows another one. */
  @Override
  public void close() {
    try (Connection _ = borrowed) {
      borrowed = null;
      while (!resets.isEmpty()) {
        resets.pop().close();
      }
    } catch (SQLException e) {
      resets.clear();
      log.debug("the outbox relay has returned a broken connection", e);
    }
  }
}
