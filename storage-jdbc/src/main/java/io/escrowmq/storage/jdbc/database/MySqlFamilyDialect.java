package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.storage.jdbc.rows.BoundStatement;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import java.sql.Connection;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.UUID;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.SqlStatement;
import org.jspecify.annotations.Nullable;

/** The SQL and the packet size limit that MariaDB, MySQL, TiDB and OceanBase have in common. */
abstract sealed class MySqlFamilyDialect implements SqlDialect
    permits MariaDbDialect, MySqlDialect {
  /** Inserts a table row, or replaces the row with the same table name and key. */
  static final String PUT_ROW =
      "replace into mq_row (table_name, row_key, row_value, version) values (?, ?, ?, ?)";

  private static final Set<BulkStatement> WITH_CONTENT =
      Set.of(BulkStatement.INSERT_MESSAGE, BulkStatement.INSERT_HOLD, BulkStatement.PUT_ROW);

  private static final int MIN_PACKET_BYTES = 8 << 20;
  private static final int PACKET_SLACK_BYTES = 4096;
  private static final int MAX_PARAMETERS = 256;
  private static final int SHARED_REQUEST_BYTES = 256 << 10;

  /**
   * Makes MariaDB Connector/J write the values into the text, because the database cannot prepare
   * several statements at once.
   */
  private static final String CLIENT_PREPARE = "/*client prepare*/";

  final DatabaseProduct product;

  /**
   * The database's {@code max_allowed_packet}. Until the writer has connected, this is the smallest
   * value that any database accepts.
   */
  private volatile int packetBytes = 1024;

  private volatile boolean multipleStatements;

  MySqlFamilyDialect(DatabaseProduct product) {
    this.product = product;
  }

  final int packetBytes() {
    return packetBytes;
  }

  /** A dump creates the table again. A replica or a physical copy has its own server id or UUID. */
  @Override
  public Optional<String> origin(Handle handle) {
    return handle
        .select(
            "select concat_ws('/', @@server_id, /*!80000 @@server_uuid, */ unix_timestamp(create_time))"
                + " from information_schema.tables where table_schema = database() and table_name = 'mq_group'")
        .mapTo(String.class)
        .findOne();
  }

  @Override
  public void prepareWriter(Handle handle) throws SQLException {
    handle.getConnection().setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    packetBytes = (int) Math.min(number(handle, "max_allowed_packet"), 1 << 30);
    multipleStatements = !isDistributed() && acceptsMultipleStatements(handle);
  }

  /** Whether the product is TiDB or OceanBase. */
  final boolean isDistributed() {
    return product.kind() == DatabaseProduct.Kind.TIDB
        || product.kind() == DatabaseProduct.Kind.OCEANBASE;
  }

  /**
   * Returns false if the URL or a proxy forbids several statements in one request, or if the
   * session has a character set in which the driver's escaping of values is not safe.
   */
  private boolean acceptsMultipleStatements(Handle handle) throws SQLException {
    BoundStatement query =
        BoundStatement.of("select 1 from dual where @@character_set_client = 'utf8mb4'");
    try {
      return executeTogether(handle, List.of(query, query))[1] == 1;
    } catch (SQLException e) {
      if (SqlFailure.of(e) == SqlFailure.LOST) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Leaves out the statements with users' data. A shared request has its values in its text, which
   * the database shows in its list of sessions and keeps in its statement statistics.
   */
  @Override
  public final Optional<BoundStatement> bind(
      BulkStatement bulkStatement, List<@Nullable Object[]> rows) {
    return WITH_CONTENT.contains(bulkStatement)
        ? Optional.empty()
        : MySqlBulkExecutor.bind(bulkStatement, rows);
  }

  /** Leaves room in the packet for escapes, hexadecimal literals and repeated keys. */
  @Override
  public final int sharedRequestBytes() {
    return multipleStatements ? Math.min(packetBytes / 8, SHARED_REQUEST_BYTES) : 0;
  }

  @Override
  public final Optional<BoundStatement> readOnlyQuery() {
    String query = "select 1 from dual where concat(@@global.read_only) not in ('OFF', '0')";
    return multipleStatements ? Optional.of(BoundStatement.of(query)) : Optional.empty();
  }

  @Override
  public final int[] executeTogether(Handle handle, List<BoundStatement> statements)
      throws SQLException {
    return BoundStatementExecutor.execute(
        handle.getConnection(),
        statements.size() > 1 || multipleStatements ? CLIENT_PREPARE : "",
        statements);
  }

  /**
   * Includes a power cut unless the database's settings can lose commits. Never includes node loss,
   * because a session cannot find out whether replicas have a commit.
   */
  @Override
  public final Set<Mishap> survives(Handle writer, boolean durable) {
    return lossReason(writer).isEmpty()
        ? Set.of(Mishap.SERVER_KILL, Mishap.POWER_CUT)
        : Set.of(Mishap.SERVER_KILL);
  }

  @Override
  public final Optional<String> durabilityWarning(Handle handle) {
    return lossReason(handle).or(this::smallPacketWarning);
  }

  private Optional<String> smallPacketWarning() {
    if (packetBytes < MIN_PACKET_BYTES) {
      return Optional.of(
          "the database runs with max_allowed_packet = "
              + packetBytes
              + ": larger messages are refused (set global max_allowed_packet = 67108864)");
    }
    return Optional.empty();
  }

  @Override
  public String deleteRange(String table, String key, String column, int rows) {
    return "delete from %1$s where %2$s between :first and :last order by %2$s limit %3$s"
        .formatted(table, column, rows);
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

  /**
   * Returns the number of placeholders for a list of values: its length, rounded up to a power of
   * two. The extra placeholders repeat the last value.
   */
  private static int parameters(Object[] values) {
    return values.length <= 1 ? values.length : Integer.highestOneBit(values.length - 1) * 2;
  }

  /** Uses UTC, because the session's local time goes backwards when daylight saving time ends. */
  @Override
  public Optional<String> clockMs() {
    return Optional.of("(timestampdiff(microsecond, '1970-01-01', utc_timestamp(3)) div 1000)");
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

  static String literal(@Nullable Object value) {
    return switch (value) {
      case Integer number -> number.toString();
      case Long number -> number.toString();
      case byte[] bytes -> "x'" + HexFormat.of().formatHex(bytes) + "'";
      case UUID id -> "x'" + HexFormat.of().formatHex(HoldIdCodec.bytes(id)) + "'";
      case null, default -> throw new IllegalStateException("no literal for " + value);
    };
  }

  static long number(Handle handle, String variable) {
    return handle.select("select @@" + variable).mapTo(long.class).one();
  }
}
