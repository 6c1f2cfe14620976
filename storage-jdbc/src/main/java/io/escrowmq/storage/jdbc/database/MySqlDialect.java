package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.util.List;
import java.util.Optional;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;

/**
 * MySQL 8.0.17 and later with InnoDB, and the distributed databases with its SQL: TiDB and
 * OceanBase. All three get the same tables and statements, which need no auto-increment, gap locks,
 * shared locks or foreign keys. They differ in session settings and in whether a session lock can
 * exclude other servers from the store.
 */
final class MySqlDialect extends MySqlFamilyDialect {

  static final String VENDOR = "mysql";

  /** True if the tables' collation exists, and distinguishes trailing spaces. */
  private static final String COMPARES_EXACTLY =
      "select _utf8mb4'a' collate utf8mb4_0900_bin != _utf8mb4'a '";

  private static final int UNKNOWN_COLLATION = 1273;

  MySqlDialect(DatabaseProduct product) {
    super(product);
  }

  @Override
  public String vendor() {
    return VENDOR;
  }

  /**
   * Uses {@code order by} instead of {@code max} to avoid a bug in MySQL 8.0.33. When a prepared
   * statement is executed again, a condition on a derived table with an aggregate still matches the
   * group number of the first execution instead of the current one.
   */
  @Override
  public String nextGroupNumber() {
    return "select group_no + 1 as next_no from mq_group order by group_no desc limit 1";
  }

  @Override
  public int execute(Handle handle, BulkStatement bulkStatement, List<@Nullable Object[]> rows)
      throws SQLException {
    return new MySqlBulkExecutor(handle.getConnection(), packetBytes())
        .execute(bulkStatement, rows);
  }

  @Override
  public void requireSupported(Handle handle) {
    if (!comparesExactly(handle)) {
      throw StorageException.fatal(
          ("the database is %s, which lacks the collation utf8mb4_0900_bin and would confuse names"
                  + " that differ in trailing spaces. Nothing was written")
              .formatted(product.description()),
          "Use MySQL 8.0.17 or later, or a newer TiDB or OceanBase: see docs/operating/mysql.md.");
    }
    Optional<MySqlSettings.Refusal> refusal = settings(handle).flatMap(MySqlSettings::refusal);
    if (refusal.isPresent()) {
      throw StorageException.fatal(refusal.get().cause(), refusal.get().remedy());
    }
  }

  private static boolean comparesExactly(Handle handle) {
    try {
      return handle.select(COMPARES_EXACTLY).mapTo(boolean.class).one();
    } catch (JdbiException e) {
      if (SqlFailure.unwrap(e).getErrorCode() == UNKNOWN_COLLATION) {
        return false;
      }
      throw e;
    }
  }

  /** Makes every read see all acknowledged commits, whatever the database's defaults are. */
  @Override
  public void prepare(Handle handle) throws SQLException {
    if (product.kind() == DatabaseProduct.Kind.TIDB) {
      // TiDB has READ COMMITTED only for pessimistic transactions.
      handle.execute("set tidb_txn_mode = 'pessimistic'");
    } else if (product.kind() == DatabaseProduct.Kind.OCEANBASE) {
      // Raise the transaction timeout to one day (in microseconds), because a backup runs as a
      // single transaction.
      handle.execute("set ob_read_consistency = 'STRONG', ob_trx_timeout = 86400000000");
    } else if (MySqlSettings.of(handle).readsStaleDataAfterFailover()) {
      handle.execute("set group_replication_consistency = 'BEFORE_ON_PRIMARY_FAILOVER'");
    }
  }

  @Override
  public void prepareWriter(Handle handle) throws SQLException {
    // Check the database's configuration again, because it may have changed since this server
    // started.
    Optional<MySqlSettings.Refusal> refusal = settings(handle).flatMap(MySqlSettings::refusal);
    if (refusal.isPresent()) {
      throw new SQLNonTransientConnectionException(
          refusal.get().cause() + ". " + refusal.get().remedy(), "08004");
    }
    super.prepareWriter(handle);
    // Close idle sessions, so that a paused or failed server loses its store lock and row locks.
    // MySQL has no timeout just for idle transactions. A healthy writer is not affected, because it
    // sends a statement every second.
    handle.execute("set wait_timeout = 15");
    limitLockWaits(handle, 10);
  }

  /** On OceanBase, the default statement timeout of 10 s limits the waits. */
  @Override
  public void limitLockWaits(Handle handle, int seconds) {
    if (product.kind() != DatabaseProduct.Kind.OCEANBASE) {
      handle.execute("set innodb_lock_wait_timeout = " + seconds);
    }
    if (!isDistributed()) {
      handle.execute("set lock_wait_timeout = " + seconds);
    }
  }

  /**
   * Returns empty on TiDB and OceanBase. TiDB can lose a lock when a storage node fails, and cannot
   * always name a lock's holder. Older versions of OceanBase have no {@code get_lock}.
   */
  @Override
  public Optional<SessionLocks> locks() {
    return isDistributed() ? Optional.empty() : Optional.of(SessionLocks.Named.MYSQL);
  }

  /**
   * Returns false on TiDB and OceanBase, where a commit may still be in flight between the nodes
   * after an error.
   */
  @Override
  public boolean isRolledBack(SQLException failedCommit) {
    return !isDistributed();
  }

  /**
   * Returns empty on TiDB (from 5.0) and OceanBase, which always sync the logs of a majority of
   * their replicas.
   */
  @Override
  public Optional<String> lossReason(Handle handle) {
    return settings(handle).flatMap(MySqlSettings::lossReason);
  }

  private Optional<MySqlSettings> settings(Handle handle) {
    return isDistributed() ? Optional.empty() : Optional.of(MySqlSettings.of(handle));
  }
}
