package io.escrowmq.storage.jdbc.database;

import static java.util.Objects.requireNonNull;

import io.escrowmq.storage.jdbc.rows.BoundStatement;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import io.escrowmq.storage.jdbc.rows.PacketSplitter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Executes a bulk statement on MySQL, which has neither arrays nor a bulk command. The statement
 * for one row is extended to many rows: an insert by more values, a delete by more conditions, and
 * a statement that finds its row by a key by {@code case} expressions.
 *
 * @param packetBytes the database's {@code max_allowed_packet}
 */
record MySqlBulkExecutor(Connection connection, int packetBytes) {

  private static final Pattern INSERT = Pattern.compile("(.+ values )(\\([?, ]+\\))");
  private static final Pattern DELETE = Pattern.compile("(delete from \\w+ where )(.+)");
  private static final Pattern BY_KEY = Pattern.compile("(.+) where (\\w+) = \\?");

  /** Up to this many rows are sent in one statement; more rows are split into powers of two. */
  private static final int MAX_EXACT_ROWS = 8;

  private static final int MAX_PREPARED_ROWS = 512;

  /**
   * The maximum number of rows in a {@code case} expression, whose execution time grows with the
   * square of that number.
   */
  private static final int MAX_CASE_ROWS = 128;

  /** Keeps a statement within the memory that a distributed database gives to one request. */
  private static final int MAX_STATEMENT_BYTES = 4 << 20;

  /** Executes the statement for every row, and returns the number of changed rows. */
  int execute(BulkStatement statement, List<@Nullable Object[]> rows) throws SQLException {
    String sql = sqlOf(statement);
    int changed = 0;
    // Fill only a quarter of the packet with raw values, because a hexadecimal literal is twice as
    // long as its value.
    for (List<@Nullable Object[]> packet :
        PacketSplitter.of(rows, Math.min(packetBytes / 4, MAX_STATEMENT_BYTES))) {
      // Checking the first row is enough, because PacketSplitter gives an oversized row a packet of
      // its own.
      MySqlFamilyDialect.requireFitsInPacket(PacketSplitter.bytes(packet.getFirst()), packetBytes);
      changed += executePacket(sql, statement.types(), packet);
    }
    return changed;
  }

  /**
   * Returns one statement for all rows, unless they are so many that {@link #execute} is faster.
   */
  static Optional<BoundStatement> bind(BulkStatement statement, List<@Nullable Object[]> rows) {
    return rows.size() > MAX_CASE_ROWS
        ? Optional.empty()
        : Optional.of(extended(sqlOf(statement), statement.types(), rows));
  }

  private static String sqlOf(BulkStatement statement) {
    return statement.equals(BulkStatement.PUT_ROW) ? MySqlFamilyDialect.PUT_ROW : statement.byRow();
  }

  /**
   * Splits larger numbers of rows into powers of two, so that the driver can reuse its prepared
   * statements. Statements with {@code case} expressions have literals, and are not prepared.
   */
  private int executePacket(String sql, List<ColumnType> types, List<@Nullable Object[]> rows)
      throws SQLException {
    boolean cases = !INSERT.matcher(sql).matches() && !DELETE.matcher(sql).matches();
    int changed = 0;
    int from = 0;
    while (from < rows.size()) {
      int left = Math.min(rows.size() - from, cases ? MAX_CASE_ROWS : MAX_PREPARED_ROWS);
      int count = cases || left <= MAX_EXACT_ROWS ? left : Integer.highestOneBit(left);
      changed += send(extended(sql, types, rows.subList(from, from + count)));
      from += count;
    }
    return changed;
  }

  private int send(BoundStatement statement) throws SQLException {
    if (!statement.values().isEmpty()) {
      return BoundStatementExecutor.execute(connection, statement);
    }
    try (Statement text = connection.createStatement()) {
      return text.executeUpdate(statement.sql());
    }
  }

  private static BoundStatement extended(
      String sql, List<ColumnType> types, List<@Nullable Object[]> rows) {
    if (rows.size() == 1) {
      return repeated(new StringJoiner(""), sql, types, rows);
    }
    Matcher insert = INSERT.matcher(sql);
    if (insert.matches()) {
      return repeated(new StringJoiner(",", insert.group(1), ""), insert.group(2), types, rows);
    }
    Matcher delete = DELETE.matcher(sql);
    Matcher byKey = BY_KEY.matcher(sql);
    if (delete.matches()) {
      return byKey.matches()
          ? repeated(
              new StringJoiner(",", delete.group(1) + byKey.group(2) + " in (", ")"),
              "?",
              types,
              rows)
          : repeated(
              new StringJoiner(") or (", delete.group(1) + "(", ")"), delete.group(2), types, rows);
    }
    if (!byKey.matches()) {
      throw new IllegalArgumentException("the statement cannot be extended to many rows: " + sql);
    }
    return BoundStatement.of(withCases(byKey.group(1), byKey.group(2), rows));
  }

  /** Repeats a part of the statement for each row. */
  private static BoundStatement repeated(
      StringJoiner sql, String part, List<ColumnType> types, List<@Nullable Object[]> rows) {
    List<ColumnType> allTypes = new ArrayList<>(rows.size() * types.size());
    List<@Nullable Object> values = new ArrayList<>(rows.size() * types.size());
    for (@Nullable Object[] row : rows) {
      sql.add(part);
      allTypes.addAll(types);
      values.addAll(Arrays.asList(row));
    }
    return new BoundStatement(sql.toString(), allTypes, values);
  }

  /**
   * Replaces each parameter with an expression of the form {@code case key when ... then ...},
   * which picks each row's value. Unlike a join with a table of values, this leaves no join order
   * to the optimizer.
   *
   * @param start the statement without its condition
   * @param rows the values of the parameters, and then the key
   */
  static String withCases(String start, String key, List<@Nullable Object[]> rows) {
    List<String> keys =
        rows.stream().map(row -> MySqlFamilyDialect.literal(row[row.length - 1])).toList();
    String[] parts = start.split("\\?", -1);
    StringBuilder sql = new StringBuilder(parts[0]);
    for (int column = 0; column < parts.length - 1; column++) {
      StringJoiner cases = new StringJoiner(" when ", "case " + key + " when ", " end");
      for (int row = 0; row < rows.size(); row++) {
        Object value = requireNonNull(rows.get(row)[column]);
        cases.add(keys.get(row) + " then " + MySqlFamilyDialect.literal(value));
      }
      sql.append(cases).append(parts[column + 1]);
    }
    return sql + " where " + key + " in (" + String.join(",", keys) + ")";
  }
}
