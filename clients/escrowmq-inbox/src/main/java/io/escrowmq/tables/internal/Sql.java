package io.escrowmq.tables.internal;

import io.escrowmq.tables.PostgresTransactionMark;
import io.escrowmq.tables.SqlErrors;
import java.sql.Blob;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs prepared statements on a connection that the caller owns.
 *
 * @param timeoutSeconds the limit for each statement; 0 leaves it to the connection
 */
public record Sql(Connection connection, int timeoutSeconds) {

  /** Converts a JDBC object, such as the current row of a result. */
  @FunctionalInterface
  public interface Mapper<A, R> {
    R apply(A argument) throws SQLException;
  }

  /** A value that is bound as a temporary LOB, which costs further round trips. */
  public static final class Lob {
    private final byte[] bytes;

    Lob(byte[] bytes) {
      this.bytes = bytes;
    }
  }

  public static Sql on(Connection connection) {
    return new Sql(connection, 0);
  }

  public int update(String sql, @Nullable Object... values) throws SQLException {
    return run(sql, PreparedStatement::executeUpdate, values);
  }

  public <T> List<T> query(String sql, Mapper<ResultSet, T> mapper, @Nullable Object... values)
      throws SQLException {
    return run(sql, statement -> rows(statement.executeQuery(), mapper), values);
  }

  /** Returns the first column of all rows, which must not be null. */
  public List<String> texts(String sql, @Nullable Object... values) throws SQLException {
    return query(sql, row -> row.getString(1), values);
  }

  /** Returns the first value of the first column that is not null. */
  public Optional<String> text(String sql, @Nullable Object... values) throws SQLException {
    return texts(sql, values).stream().filter(Objects::nonNull).findFirst();
  }

  /** Prepares a statement for the given execution. A null value is bound as text. */
  public <T> T run(String sql, Mapper<PreparedStatement, T> execution, @Nullable Object... values)
      throws SQLException {
    List<Blob> temporary = new ArrayList<>(0);
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        switch (values[i]) {
          case null -> statement.setString(i + 1, null);
          case String text -> statement.setString(i + 1, text);
          case byte[] bytes -> statement.setBytes(i + 1, bytes);
          case Lob lob -> {
            temporary.add(connection.createBlob());
            temporary.getLast().setBytes(1, lob.bytes);
            statement.setBlob(i + 1, temporary.getLast());
          }
          default -> statement.setObject(i + 1, values[i]);
        }
      }
      T result = timeoutSeconds > 0 ? runTimed(statement, execution) : execution.apply(statement);
      if (connection.getAutoCommit() && Dialect.of(connection) == Dialect.POSTGRESQL) {
        ConfirmedCommit.requireConfirmed(statement.getWarnings());
      }
      return result;
    } finally {
      // Oracle keeps a temporary LOB until the session ends.
      for (Blob blob : temporary) {
        blob.free();
      }
    }
  }

  /** H2 applies a statement's timeout to all later statements of the session. */
  private <T> T runTimed(PreparedStatement statement, Mapper<PreparedStatement, T> execution)
      throws SQLException {
    boolean outlasts = Dialect.of(connection) == Dialect.H2;
    int before = outlasts ? statement.getQueryTimeout() : 0;
    statement.setQueryTimeout(timeoutSeconds);
    try {
      return execution.apply(statement);
    } finally {
      if (outlasts) {
        statement.setQueryTimeout(before);
      }
    }
  }

  /** Runs a conditional write with auto-commit, and returns false if another writer came first. */
  public boolean tryWrite(String sql, @Nullable Object... values) throws SQLException {
    try {
      return update(sql, values) == 1;
    } catch (SQLException e) {
      if (SqlErrors.isConstraintViolation(e) || "40001".equals(e.getSQLState())) {
        return false;
      }
      throw e;
    }
  }

  /** Executes a statement together with its mark, if any, and reads the statement's result. */
  public <T> T executeMarked(
      String sql,
      @Nullable PostgresTransactionMark mark,
      Mapper<PreparedStatement, T> reader,
      @Nullable Object... values)
      throws SQLException {
    Mapper<PreparedStatement, T> execution =
        statement -> {
          statement.execute();
          return reader.apply(statement);
        };
    return run(mark == null ? sql : mark.appendTo(sql), execution, values);
  }

  /** Reads and closes a result. */
  public static <T> List<T> rows(ResultSet result, Mapper<ResultSet, T> mapper)
      throws SQLException {
    try (result) {
      List<T> rows = new ArrayList<>();
      while (result.next()) {
        rows.add(mapper.apply(result));
      }
      return rows;
    }
  }

  /** Returns the text once for each item, separated by commas. */
  public static String repeat(String text, List<?> items) {
    return String.join(", ", Collections.nCopies(items.size(), text));
  }

  /** Splits items into the parts for one statement each. */
  public static <T> List<List<T>> parts(List<T> items, int maxSize) {
    // Gatherers.windowFixed would allocate a full window for every single row.
    List<List<T>> parts = new ArrayList<>();
    for (int from = 0; from < items.size(); from += maxSize) {
      parts.add(items.subList(from, Math.min(from + maxSize, items.size())));
    }
    return parts;
  }
}
