package io.escrowmq.storage.jdbc.database;

import static java.util.Objects.requireNonNull;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import io.escrowmq.storage.jdbc.rows.PacketSplitter;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.Statement;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.UUID;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.SqlStatement;
import org.jspecify.annotations.Nullable;

/**
 * MariaDB 10.6 and later with InnoDB, standalone or as a node of a Galera cluster. Rows are sent
 * with the driver's bulk command (one prepared statement, with the parameters of all rows in one
 * packet), which took half the time of multi-row inserts in our measurements. Statements that the
 * bulk command does not support are sent with literals.
 */
public final class MariaDbDialect implements SqlDialect {

  /**
   * A Galera node applies the commits of other nodes with a delay, so each transaction waits until
   * the node has applied all acknowledged commits (1 for reads, 2 for updates and deletes, 4 for
   * inserts).
   */
  private static final String SYNC_WAIT = "set wsrep_sync_wait = 7, wsrep_dirty_reads = off";

  /** Inserts a table row, or replaces the row with the same table name and key. */
  static final String PUT_ROW =
      "replace into mq_row (table_name, row_key, row_value, version) values (?, ?, ?, ?)";

  private static final String EACH_HOLD = "straight_join mq_hold h on h.hold_id = a3";

  /** The values of {@code innodb_doublewrite} with which a partly written page is not repaired. */
  private static final Set<String> TORN_PAGES = Set.of("OFF", "0", "DETECT_ONLY");

  private static final int MIN_PACKET_BYTES = 8 << 20;
  private static final int MIN_VERSION = 1006;
  private static final int PACKET_SLACK_BYTES = 4096;
  private static final int MAX_PARAMETERS = 256;
  private static final int ROWS_OF_LITERALS = 1000;

  /**
   * The maximum packet size. Until the server has been queried, this is the smallest value that any
   * server accepts.
   */
  private volatile int packetBytes = 1024;

  private final DatabaseProduct product;

  MariaDbDialect(DatabaseProduct product) {
    this.product = product;
  }

  @Override
  public String vendor() {
    return "mariadb";
  }

  @Override
  public String deleteAtMost(int rows, String table, String key, String condition) {
    return "delete from " + table + " where " + condition + " limit " + rows;
  }

  @Override
  public Object id(UUID id) {
    return HoldIdCodec.bytes(id);
  }

  /**
   * Pads short lists to a few fixed lengths, so that the driver can reuse its prepared statements.
   */
  @Override
  public String isOneOf(String column, Object[] values) {
    StringJoiner list = new StringJoiner(",", column + " in (", ")");
    if (values.length <= MAX_PARAMETERS) {
      for (int i = 0; i < parameters(values); i++) {
        list.add("?");
      }
      return list.toString();
    }
    for (Object value : values) {
      list.add(literal(value));
    }
    return list.toString();
  }

  @Override
  public <S extends SqlStatement<S>> S bindOneOf(
      S statement, int position, String column, ColumnType type, Object[] values) {
    statement.define("oneOf", isOneOf(column, values));
    if (values.length > MAX_PARAMETERS) {
      return statement.setSqlParser(new VerbatimSqlParser(position));
    }
    for (int i = 0; i < parameters(values); i++) {
      Object value = values[Math.min(i, values.length - 1)];
      statement.bind(position + i, value instanceof UUID id ? id(id) : value);
    }
    return statement;
  }

  /** Returns the next power of two. The last value is repeated up to that length. */
  private static int parameters(Object[] values) {
    return values.length <= 1 ? values.length : Integer.highestOneBit(values.length - 1) * 2;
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
      for (List<@Nullable Object[]> packet : PacketSplitter.of(rows, packetBytes / 2)) {
        // Only a row that is alone in its packet can be too large.
        requireFitsInPacket(PacketSplitter.bytes(packet.getFirst()), packetBytes);
        for (@Nullable Object[] row : packet) {
          set(statement, bulkStatement.types(), row);
          statement.addBatch();
        }
        changed += send(statement);
      }
    }
    return changed;
  }

  static void requireFitsInPacket(int rowBytes, int packetBytes) throws SQLDataException {
    if (rowBytes > packetBytes - PACKET_SLACK_BYTES) {
      throw new SQLDataException(
          ("a row of %s bytes exceeds the database's maximum packet size; raise"
                  + " max_allowed_packet (now %s) to 64M in the database")
              .formatted(rowBytes, packetBytes),
          "22001");
    }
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
    handle.getConnection().setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    packetBytes = (int) Math.min(number(handle, "max_allowed_packet"), 1 << 30);
    // Set timeouts, so that a server that is paused in the middle of a write does not block others
    // forever, and a server whose machine has failed loses its lock on the store.
    handle.execute(
        "set idle_transaction_timeout = 15, innodb_lock_wait_timeout = 10, lock_wait_timeout = 10,"
            + " wait_timeout = 180");
    // Keeps long lists of ids as index lookups.
    handle.execute("set in_predicate_conversion_threshold = 0");
  }

  /**
   * There are no locks on Galera, where {@code get_lock} is either rejected or holds on one node
   * only.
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

  /** Uses UTC, because the clock of the session's time zone may be set back. */
  @Override
  public Optional<String> clockMs() {
    return Optional.of("(timestampdiff(microsecond, '1970-01-01', utc_timestamp(3)) div 1000)");
  }

  private boolean isGalera() {
    return product.kind() == DatabaseProduct.Kind.GALERA;
  }

  /**
   * Includes a power cut only if the database's settings make commits durable on disk. Never
   * includes node loss, because there is no guarantee that replicas have a commit.
   */
  @Override
  public Set<Mishap> survives(Handle writer, boolean durable) {
    return lossReason(writer).isEmpty()
        ? Set.of(Mishap.SERVER_KILL, Mishap.POWER_CUT)
        : Set.of(Mishap.SERVER_KILL);
  }

  /** Returns the reason why a power failure can lose commits, if there is one. */
  private static Optional<String> lossReason(Handle handle) {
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

  @Override
  public Optional<String> durabilityWarning(Handle handle) {
    return lossReason(handle).or(() -> smallPacketWarning(packetBytes));
  }

  static Optional<String> smallPacketWarning(int packetBytes) {
    if (packetBytes < MIN_PACKET_BYTES) {
      return Optional.of(
          "the database runs with max_allowed_packet = "
              + packetBytes
              + ": larger messages are refused (set global max_allowed_packet = 67108864)");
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
   * Returns the rows as a table with the columns a0, a1, ... An empty first part defines their
   * names and types.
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

  static String literal(@Nullable Object value) {
    return switch (value) {
      case Integer number -> number.toString();
      case Long number -> number.toString();
      case byte[] bytes -> "x'" + HexFormat.of().formatHex(bytes) + "'";
      case UUID id -> "x'" + HexFormat.of().formatHex(HoldIdCodec.bytes(id)) + "'";
      case null, default -> throw new IllegalStateException("no literal for " + value);
    };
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
   * Sets null values with their type too, because the bulk command ends where a column's type
   * changes.
   */
  private static void set(
      PreparedStatement statement, List<ColumnType> types, @Nullable Object[] row)
      throws SQLException {
    for (int column = 0; column < row.length; column++) {
      set(statement, column + 1, types.get(column), row[column]);
    }
  }

  static void set(PreparedStatement statement, int index, ColumnType type, @Nullable Object value)
      throws SQLException {
    switch (type) {
      case TEXT -> statement.setString(index, (String) value);
      case BYTES -> statement.setBytes(index, (byte[]) value);
      case UUID -> statement.setBytes(index, HoldIdCodec.bytes((UUID) requireNonNull(value)));
      case INT -> statement.setInt(index, (Integer) requireNonNull(value));
      case LONG -> statement.setLong(index, (Long) requireNonNull(value));
    }
  }

  /** Whether a page that was partly written during a power failure stays unrepaired. */
  public static boolean tearsPages(String doubleWrite) {
    return TORN_PAGES.contains(doubleWrite.toUpperCase(Locale.ROOT));
  }

  private static long number(Handle handle, String variable) {
    return handle.select("select @@" + variable).mapTo(long.class).one();
  }

  private static String text(Handle handle, String variable) {
    return handle.select("select @@" + variable).mapTo(String.class).one();
  }
}
