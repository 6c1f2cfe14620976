package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.storage.jdbc.rows.ArrayRows;
import io.escrowmq.storage.jdbc.rows.BoundStatement;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import io.escrowmq.storage.jdbc.rows.CopyRows;
import io.escrowmq.storage.jdbc.rows.PacketSplitter;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jdbi.v3.core.Handle;
import org.jspecify.annotations.Nullable;

/**
 * PostgreSQL 14 and later. Rows are sent as arrays, one parameter per column. Inserts of 256 or
 * more rows use {@code copy}, which takes two more round trips but less time per row.
 */
record PostgresDialect() implements SqlDialect {

  /** The settings of {@link #prepare}. The parameter says whether they end with the transaction. */
  static final String PLANNER_SETTINGS =
      """
      select set_config(name, 'off', ?)
        from (values ('enable_seqscan'), ('enable_hashjoin'), ('enable_mergejoin'), ('enable_sort'),
                     ('enable_incremental_sort'), ('jit')) as s (name)
       where current_setting(name, true) is not null
      """;

  private static final int MIN_COPY_ROWS = 256;
  private static final int SHARED_REQUEST_BYTES = 1 << 20;

  @Override
  public String vendor() {
    return "postgresql";
  }

  /**
   * Accepts UTF8 and also SQL_ASCII, with which the database stores the given bytes without
   * interpreting them.
   */
  @Override
  public Optional<String> encodingLimitation(Handle handle) {
    String encoding = show(handle, "server_encoding");
    return Set.of("UTF8", "SQL_ASCII").contains(encoding)
        ? Optional.empty()
        : Optional.of("the database has the encoding " + encoding);
  }

  @Override
  public int execute(Handle handle, BulkStatement bulkStatement, List<@Nullable Object[]> rows)
      throws SQLException {
    if (bulkStatement.target().isPresent()
        && (rows.size() >= MIN_COPY_ROWS || PacketSplitter.bytes(rows) > SHARED_REQUEST_BYTES)) {
      String sql = "copy " + bulkStatement.target().orElseThrow() + " from stdin (format binary)";
      // COPY is an API of the driver, for which Jdbi has no statement type.
      return CopyRows.execute(handle.getConnection(), sql, rows);
    }
    return BoundStatementExecutor.execute(handle.getConnection(), arrays(bulkStatement, rows));
  }

  @Override
  public Optional<BoundStatement> bind(BulkStatement bulkStatement, List<@Nullable Object[]> rows) {
    boolean copied = bulkStatement.target().isPresent() && rows.size() >= MIN_COPY_ROWS;
    return copied ? Optional.empty() : Optional.of(arrays(bulkStatement, rows));
  }

  private static BoundStatement arrays(BulkStatement statement, List<@Nullable Object[]> rows) {
    return ArrayRows.bind(
        statement.fromArrays(), ArrayRows.inSelectList(statement.types()), statement.types(), rows);
  }

  @Override
  public int sharedRequestBytes() {
    return SHARED_REQUEST_BYTES;
  }

  /**
   * Forces index access, for which every query here is designed. The planner would choose otherwise
   * for a table with few live rows, such as the table of holds, and for a new partition: it would
   * join by scanning the whole table, including all dead rows that an old snapshot retains.
   *
   * <p>Without sorts, a query's {@code order by} determines its index. With the statistics of an
   * empty table, the planner would otherwise also scan a whole index that merely contains the
   * column. An equality removes its column from the order, so such queries use a range with equal
   * bounds.
   *
   * <p>JIT compilation is off, because the cost penalty of a disabled plan type triggers it.
   * Settings that the database lacks are skipped.
   */
  @Override
  public void prepare(Handle handle) {
    handle.execute(PLANNER_SETTINGS, false);
  }

  /** Avoids {@code max}, which may read the whole index if the statistics show few rows. */
  @Override
  public String nextGroupNumber() {
    return "select group_no + 1 as next_no from mq_group order by group_no desc limit 1";
  }

  @Override
  public String deleteRange(String table, String key, String column, int rows) {
    return ("delete from %1$s where ctid = any(array(select ctid from %1$s"
            + " where %2$s between :first and :last order by %2$s limit %3$s))")
        .formatted(table, column, rows);
  }

  /** A dump gives the table a new oid. A promotion or a recovery begins a new timeline. */
  @Override
  public Optional<String> origin(Handle handle) {
    return handle
        .select(
            "select concat_ws('/', (select system_identifier from pg_control_system()),"
                + " left(pg_walfile_name(pg_current_wal_lsn()), 8), oid, cast(cast('mq_group' as regclass) as oid))"
                + " from pg_database where datname = current_database()")
        .mapTo(String.class)
        .findOne();
  }

  @Override
  public void prepareWriter(Handle handle) throws SQLException {
    handle.getConnection().setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    setTimeouts(handle);
    handle.execute("set tcp_keepalives_idle = 5");
    handle.execute("set tcp_keepalives_interval = 2");
    handle.execute("set tcp_keepalives_count = 3");
  }

  /**
   * Sets the timeouts for idle transactions and lock waits, so that a server that is paused in the
   * middle of a write does not block others forever.
   */
  static void setTimeouts(Handle handle) {
    handle.execute("set idle_in_transaction_session_timeout = 15000");
    handle.execute("set lock_timeout = 10000");
  }

  @Override
  public void limitLockWaits(Handle handle, int seconds) {
    handle.execute("set lock_timeout = " + seconds * 1_000);
  }

  @Override
  public Optional<SessionLocks> locks() {
    return Optional.of(new SessionLocks.Postgres());
  }

  @Override
  public boolean seeksNewestRowVersion() {
    return true;
  }

  @Override
  public boolean partitions() {
    return true;
  }

  @Override
  public Optional<String> clockMs() {
    return Optional.of("(extract(epoch from clock_timestamp()) * 1000)::bigint");
  }

  @Override
  public Optional<BoundStatement> relaxedDurability() {
    return Optional.of(BoundStatement.of("set local synchronous_commit = off"));
  }

  /**
   * Begins the transaction, and locks the partitions against being dropped before any query runs.
   * The first query fixes the rows that the transaction sees, but not the set of tables, so
   * retention could otherwise drop partitions that were not read yet.
   */
  @Override
  public void beginSnapshot(Handle handle) throws SQLException {
    SqlDialect.super.beginSnapshot(handle);
    handle.execute("lock table mq_message in access share mode");
  }

  /**
   * A commit that is not durable survives only a crash of this server, because it may still be in
   * the database's memory. A durable commit also survives the loss of the database's host if the
   * database has synchronous standbys and {@code synchronous_commit} waits for them.
   */
  @Override
  public Set<Mishap> survives(Handle writer, boolean durable) {
    Set<Mishap> mishaps = EnumSet.of(Mishap.SERVER_KILL);
    String waitsFor = durable ? show(writer, "synchronous_commit") : "off";
    if (!waitsFor.equals("off")
        && show(writer, "fsync").equals("on")
        && show(writer, "full_page_writes").equals("on")) {
      mishaps.add(Mishap.POWER_CUT);
    }
    if (Set.of("on", "remote_write", "remote_apply").contains(waitsFor)
        && !show(writer, "synchronous_standby_names").isBlank()) {
      mishaps.add(Mishap.NODE_LOSS);
    }
    return Set.copyOf(mishaps);
  }

  @Override
  public Optional<String> lossReason(Handle handle) {
    for (String setting : List.of("fsync", "full_page_writes")) {
      if (show(handle, setting).equals("off")) {
        return Optional.of(
            "the database runs with " + setting + " = off: a power cut can lose committed data");
      }
    }
    return Optional.empty();
  }

  private static String show(Handle handle, String setting) {
    return handle.select("show " + setting).mapTo(String.class).one();
  }
}
