package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.storage.jdbc.rows.ArrayRows;
import io.escrowmq.storage.jdbc.rows.BoundStatement;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import io.escrowmq.storage.jdbc.rows.PacketSplitter;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jdbi.v3.core.Handle;
import org.jspecify.annotations.Nullable;

/**
 * The subset of PostgreSQL's SQL that YugabyteDB and CockroachDB also support. It uses no
 * partitions, {@code copy}, {@code ctid}, lateral joins, planner settings, table locks, advisory
 * locks or notifications.
 */
record PlainDialect(DatabaseProduct.Kind product) implements SqlDialect {

  static final String VENDOR = "postgresql-plain";

  private static final PostgresDialect POSTGRES = new PostgresDialect();

  /**
   * CockroachDB accepts requests of up to 16 MiB ({@code sql.conn.max_read_buffer_message_size}).
   */
  private static final int PACKET_BYTES = 4 << 20;

  private static final Map<BulkStatement, String> OWN_SQL =
      Map.of(
          BulkStatement.RELEASE,
          BulkStatement.RELEASE
              .fromArrays()
              .replace(BulkStatement.EACH_HOLD, "join mq_hold h on h.hold_id = a3"),
          BulkStatement.TRIM_QUEUE,
          "update mq_queue set min_offset = a0, next_if_empty = a1 from %s where queue_id = a2",
          BulkStatement.RESCHEDULE,
          "update mq_hold set kind = a0, wake_at_ms = a1, attributes = a2 from %s where hold_id = a3",
          BulkStatement.DELETE_HOLD,
          "delete from mq_hold where hold_id in (select a0 from %s)",
          BulkStatement.DELETE_DECISION,
          "delete from mq_decision where hold_id in (select a0 from %s)");

  @Override
  public String vendor() {
    return VENDOR;
  }

  @Override
  public Optional<String> encodingLimitation(Handle handle) {
    return POSTGRES.encodingLimitation(handle);
  }

  @Override
  public int execute(Handle handle, BulkStatement bulkStatement, List<@Nullable Object[]> rows)
      throws SQLException {
    int changed = 0;
    for (List<@Nullable Object[]> packet : PacketSplitter.of(rows, PACKET_BYTES)) {
      changed +=
          BoundStatementExecutor.execute(handle.getConnection(), arrays(bulkStatement, packet));
    }
    return changed;
  }

  @Override
  public Optional<BoundStatement> bind(BulkStatement bulkStatement, List<@Nullable Object[]> rows) {
    return Optional.of(arrays(bulkStatement, rows));
  }

  @Override
  public int sharedRequestBytes() {
    return POSTGRES.sharedRequestBytes();
  }

  private static BoundStatement arrays(BulkStatement bulkStatement, List<@Nullable Object[]> rows) {
    String sql = OWN_SQL.getOrDefault(bulkStatement, bulkStatement.fromArrays());
    return ArrayRows.bind(
        sql, ArrayRows.inFromClause(bulkStatement.types()), bulkStatement.types(), rows);
  }

  /**
   * Uses read committed on YugabyteDB, where a serializable read locks its rows and would block the
   * writer.
   */
  @Override
  public int readerIsolation() {
    return product == DatabaseProduct.Kind.YUGABYTEDB
        ? Connection.TRANSACTION_READ_COMMITTED
        : Connection.TRANSACTION_SERIALIZABLE;
  }

  /**
   * Uses serializable isolation. This dialect has no locks, so only the serial order of
   * transactions fences a server that has lost the store.
   */
  @Override
  public void prepareWriter(Handle handle) throws SQLException {
    handle.getConnection().setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
    PostgresDialect.setTimeouts(handle);
  }

  @Override
  public void limitLockWaits(Handle handle, int seconds) {
    POSTGRES.limitLockWaits(handle, seconds);
  }

  @Override
  public Optional<SessionLocks> locks() {
    return Optional.empty();
  }

  /**
   * Returns true only for a serialization failure. After a timeout, a commit may still be in flight
   * between the nodes.
   */
  @Override
  public boolean isRolledBack(SQLException failedCommit) {
    return SqlFailure.isSerializationFailure(failedCommit);
  }

  @Override
  public Optional<String> clockMs() {
    return POSTGRES.clockMs();
  }

  /**
   * Begins a kind of read-only transaction that the database never restarts. Concurrent writes can
   * force an ordinary transaction to restart, but a backup cannot take back the data that it has
   * already written.
   */
  @Override
  public void beginSnapshot(Handle handle) throws SQLException {
    String kind = "isolation level serializable, read only, deferrable";
    if (product == DatabaseProduct.Kind.COCKROACHDB) {
      // Also read the newest mq_group row, which moves the timestamp past all acknowledged commits.
      String now = "select cluster_logical_timestamp(), max(group_no) from mq_group";
      BigDecimal moment =
          SerializationRetrier.withRetries(() -> handle.select(now).mapTo(BigDecimal.class).one());
      kind = "as of system time " + moment.toPlainString();
    }
    handle.begin();
    handle.execute("set transaction " + kind);
  }

  /**
   * Includes a power cut on CockroachDB, which syncs the logs of its replicas before it responds,
   * but not on YugabyteDB, which syncs only with the flag {@code durable_wal_write}. Includes node
   * loss on neither, because neither reports the number of replicas to a session.
   */
  @Override
  public Set<Mishap> survives(Handle writer, boolean durable) {
    if (product == DatabaseProduct.Kind.POSTGRESQL) {
      return POSTGRES.survives(writer, true);
    }
    return product == DatabaseProduct.Kind.COCKROACHDB
        ? Set.of(Mishap.SERVER_KILL, Mishap.POWER_CUT)
        : Set.of(Mishap.SERVER_KILL);
  }

  @Override
  public Optional<String> lossReason(Handle handle) {
    return product == DatabaseProduct.Kind.POSTGRESQL
        ? POSTGRES.lossReason(handle)
        : Optional.empty();
  }
}
