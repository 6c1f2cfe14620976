package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import io.escrowmq.storage.jdbc.rows.PacketSplitter;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import org.jdbi.v3.core.Handle;
import org.jspecify.annotations.Nullable;

/**
 * MariaDB 10.6 and later with InnoDB, standalone or as a node of a Galera cluster. Rows are sent
 * with the driver's bulk command (one prepared statement, with the parameters of all rows in one
 * packet), which took half the time of multi-row inserts in our measurements. Statements that the
 * bulk command does not support are sent with literals.
 */
public final class MariaDbDialect extends MySqlFamilyDialect {

  /**
   * A Galera node applies the commits of other nodes with a delay, so each transaction waits until
   * the node has applied all acknowledged commits (7 is a bit mask: 1 for reads, 2 for updates and
   * deletes, 4 for inserts).
   */
  private static final String SYNC_WAIT = "set wsrep_sync_wait = 7, wsrep_dirty_reads = off";

  private static final String EACH_HOLD = "straight_join mq_hold h on h.hold_id = a3";

  /** The values of {@code innodb_doublewrite} with which a partly written page is not repaired. */
  private static final Set<String> TORN_PAGES = Set.of("OFF", "0", "DETECT_ONLY");

  private static final int MIN_VERSION = 1006;
  private static final int ROWS_OF_LITERALS = 1000;

  MariaDbDialect(DatabaseProduct product) {
    super(product);
  }

  @Override
  public String vendor() {
    return "mariadb";
  }

  /**
   * Uses plain JDBC. With Jdbi's {@code PreparedBatch}, the writer thread needed 18 instead of 4
   * microseconds of processor time per appended message, with 2,048 appends in flight.
   */
  @Override
  public int execute(Handle handle, BulkStatement bulkStatement, List<@Nullable Object[]> rows)
      throws SQLException {
    if (bulkStatement.equals(BulkStatement.RELEASE)) {
      return executeLiterals(handle, bulkStatement, rows);
    }
    String sql = bulkStatement.equals(BulkStatement.PUT_ROW) ? PUT_ROW : bulkStatement.byRow();
    int changed = 0;
    try (PreparedStatement statement = handle.getConnection().prepareStatement(sql)) {
      for (List<@Nullable Object[]> packet : PacketSplitter.of(rows, packetBytes() / 2)) {
        // Checking the first row is enough, because PacketSplitter gives an oversized row a packet
        // of its own.
        requireFitsInPacket(PacketSplitter.bytes(packet.getFirst()), packetBytes());
        for (@Nullable Object[] row : packet) {
          set(statement, bulkStatement.types(), row);
          statement.addBatch();
        }
        changed += send(statement);
      }
    }
    return changed;
  }

  @Override
  public void requireSupported(Handle handle) throws SQLException {
    DatabaseMetaData server = handle.getConnection().getMetaData();
    int version = server.getDatabaseMajorVersion() * 100 + server.getDatabaseMinorVersion();
    if (!server.getDatabaseProductName().equals("MariaDB") || version < MIN_VERSION) {
      throw StorageException.fatal(
          "the database is " + product.description() + "; this dialect needs MariaDB 10.6 or later",
          "Choose a database that docs/operating/databases.md lists.");
    }
  }

  /**
   * Rejects a Galera node that has left its cluster or was started without it, because its data is
   * stale.
   */
  @Override
  public void prepare(Handle handle) throws SQLException {
    if (!isGalera()) {
      return;
    }
    boolean ready =
        handle
            .select("show global status like 'wsrep_ready'")
            .map((row, _) -> row.getString(2))
            .findFirst()
            .filter("ON"::equals)
            .isPresent();
    if (!ready || !DatabaseProduct.isGaleraNode(handle)) {
      throw new SQLNonTransientConnectionException(
          "the node is not part of a Galera cluster that has a majority (see wsrep_ready and"
              + " wsrep_cluster_status)",
          "08004");
    }
    handle.execute(SYNC_WAIT);
  }

  @Override
  public void prepareWriter(Handle handle) throws SQLException {
    super.prepareWriter(handle);
    // Set timeouts, so that a server that is paused in the middle of a write does not block others
    // forever.
    handle.execute(
        "set idle_transaction_timeout = 15, innodb_lock_wait_timeout = 10, lock_wait_timeout = 10");
    // Keep MariaDB from converting long IN lists into subqueries, so that they remain index
    // lookups.
    handle.execute("set in_predicate_conversion_threshold = 0");
  }

  @Override
  public void limitLockWaits(Handle handle, int seconds) {
    handle.execute(
        "set innodb_lock_wait_timeout = " + seconds + ", lock_wait_timeout = " + seconds);
  }

  /**
   * Returns empty on Galera, where {@code get_lock} is either rejected or excludes only the
   * sessions of one node.
   */
  @Override
  public Optional<SessionLocks> locks() {
    return isGalera() ? Optional.empty() : Optional.of(SessionLocks.Named.MARIADB);
  }

  /**
   * Returns false on Galera, where a node that loses contact with its cluster may report a deadlock
   * for a commit that other nodes have applied.
   */
  @Override
  public boolean isRolledBack(SQLException failedCommit) {
    return !isGalera();
  }

  private boolean isGalera() {
    return product.kind() == DatabaseProduct.Kind.GALERA;
  }

  @Override
  public Optional<String> lossReason(Handle handle) {
    long flush = number(handle, "innodb_flush_log_at_trx_commit");
    if (flush != 1 && flush != 3) {
      return Optional.of(
          "the database runs with innodb_flush_log_at_trx_commit = "
              + flush
              + ": a power cut can lose committed data (set global"
              + " innodb_flush_log_at_trx_commit = 1)");
    }
    if (number(handle, "log_bin") == 1 && number(handle, "sync_binlog") != 1) {
      return Optional.of(
          "the database writes a binary log with sync_binlog other than 1: a power cut can"
              + " lose committed data (set global sync_binlog = 1)");
    }
    String doubleWrite = text(handle, "innodb_doublewrite");
    if (tearsPages(doubleWrite)) {
      return Optional.of(
          "the database runs with innodb_doublewrite = "
              + doubleWrite
              + ": a power cut can leave a torn page that the database cannot repair (set"
              + " innodb_doublewrite = on in its configuration)");
    }
    return Optional.empty();
  }

  /**
   * Executes statements that join their rows with a table, which the bulk command does not support.
   */
  private static int executeLiterals(
      Handle handle, BulkStatement bulkStatement, List<@Nullable Object[]> rows)
      throws SQLException {
    int changed = 0;
    try (Statement statement = handle.getConnection().createStatement()) {
      for (int from = 0; from < rows.size(); from += ROWS_OF_LITERALS) {
        int to = Math.min(from + ROWS_OF_LITERALS, rows.size());
        String table = literals(bulkStatement.types(), rows.subList(from, to));
        // Forces the few given rows to come first in the join, regardless of the optimizer's
        // estimate.
        String sql =
            String.format(
                bulkStatement.fromArrays().replace(BulkStatement.EACH_HOLD, EACH_HOLD), table);
        changed += statement.executeUpdate(sql);
      }
    }
    return changed;
  }

  /**
   * Returns the rows as a table with the columns a0, a1, ... A leading {@code select} that returns
   * no rows defines the names and types of the columns.
   */
  private static String literals(List<ColumnType> types, List<@Nullable Object[]> rows) {
    StringJoiner names =
        new StringJoiner(", ", "(select ", " from dual where 1 = 0 union all values ");
    for (int i = 0; i < types.size(); i++) {
      names.add((types.get(i) == ColumnType.UUID ? "x''" : "0") + " as a" + i);
    }
    StringJoiner values = new StringJoiner(",", names.toString(), ") v");
    for (@Nullable Object[] row : rows) {
      StringJoiner one = new StringJoiner(",", "(", ")");
      for (@Nullable Object value : row) {
        one.add(literal(value));
      }
      values.add(one.toString());
    }
    return values.toString();
  }

  /**
   * Executes the batch, and returns the number of changed rows, whether the driver reports it per
   * row or in total.
   */
  private static int send(PreparedStatement statement) throws SQLException {
    int changed = 0;
    boolean counted = true;
    for (int count : statement.executeBatch()) {
      counted &= count >= 0;
      changed += count;
    }
    if (counted) {
      return changed;
    }
    changed = 0;
    int count = statement.getUpdateCount();
    while (count >= 0) {
      changed += count;
      statement.getMoreResults();
      count = statement.getUpdateCount();
    }
    return changed;
  }

  /**
   * Binds the values of a row. Null values are bound with their column's type too, because the
   * driver starts a new bulk command whenever a parameter's type changes.
   */
  private static void set(
      PreparedStatement statement, List<ColumnType> types, @Nullable Object[] row)
      throws SQLException {
    for (int column = 0; column < row.length; column++) {
      BoundStatementExecutor.set(statement, column + 1, types.get(column), row[column]);
    }
  }

  /** Whether a page that was partly written during a power failure stays unrepaired. */
  public static boolean tearsPages(String doubleWrite) {
    return TORN_PAGES.contains(doubleWrite.toUpperCase(Locale.ROOT));
  }

  private static String text(Handle handle, String variable) {
    return handle.select("select @@" + variable).mapTo(String.class).one();
  }
}
