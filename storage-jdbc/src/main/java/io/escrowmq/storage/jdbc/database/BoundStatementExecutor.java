package io.escrowmq.storage.jdbc.database;

import io.escrowmq.storage.jdbc.rows.BoundStatement;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Sends statements to the database in one request. Uses plain JDBC, because Jdbi returns only the
 * first statement's row count.
 */
final class BoundStatementExecutor {

  private BoundStatementExecutor() {}

  /** Executes a statement, and returns the number of changed rows. */
  static int execute(Connection connection, BoundStatement statement) throws SQLException {
    return execute(connection, "", List.of(statement))[0];
  }

  /**
   * Executes the statements in order until one fails, and returns the number of rows that each has
   * changed or selected.
   *
   * @param prefix the text before the first statement
   */
  static int[] execute(Connection connection, String prefix, List<BoundStatement> statements)
      throws SQLException {
    StringJoiner sql = new StringJoiner(";", prefix, "");
    statements.forEach(statement -> sql.add(statement.sql()));
    try (PreparedStatement request = connection.prepareStatement(sql.toString())) {
      int index = 1;
      for (BoundStatement statement : statements) {
        for (int i = 0; i < statement.values().size(); i++) {
          set(request, index++, statement.types().get(i), statement.values().get(i));
        }
      }
      boolean isQuery = request.execute();
      int[] changed = new int[statements.size()];
      for (int i = 0; i < changed.length; i++) {
        changed[i] = isQuery ? countRows(request) : request.getUpdateCount();
        isQuery = request.getMoreResults();
      }
      return changed;
    }
  }

  private static int countRows(Statement query) throws SQLException {
    try (ResultSet rows = query.getResultSet()) {
      int count = 0;
      while (rows.next()) {
        count++;
      }
      return count;
    }
  }

  /** Binds a value or an array of values. A single UUID is bound as its 16 bytes. */
  static void set(PreparedStatement statement, int index, ColumnType type, @Nullable Object value)
      throws SQLException {
    if (value instanceof Object[] array) {
      statement.setArray(index, statement.getConnection().createArrayOf(type.postgres(), array));
      return;
    }
    switch (type) {
      case TEXT -> statement.setString(index, (String) value);
      case BYTES -> statement.setBytes(index, (byte[]) value);
      case UUID ->
          statement.setBytes(index, HoldIdCodec.bytes((UUID) Objects.requireNonNull(value)));
      case INT -> statement.setInt(index, (Integer) Objects.requireNonNull(value));
      case LONG -> statement.setLong(index, (Long) Objects.requireNonNull(value));
    }
  }
}
