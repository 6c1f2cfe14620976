package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.storage.jdbc.rows.Bulk;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import io.escrowmq.storage.jdbc.rows.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * H2 2.x, for development. Its commit only reaches its own memory; a checkpoint after each group
 * writes it to the file ({@code written}) or syncs the file as well ({@code durable}).
 */
record H2Dialect() implements Dialect {

  @Override
  public String vendor() {
    return "h2";
  }

  @Override
  public int execute(Connection connection, Bulk bulk, List<@Nullable Object[]> rows)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(bulk.byRow())) {
      for (@Nullable Object[] row : rows) {
        for (int column = 0; column < row.length; column++) {
          set(statement, column + 1, row[column], bulk.types().get(column));
        }
        statement.addBatch();
      }
      int changed = 0;
      for (int count : statement.executeBatch()) {
        changed += count;
      }
      return changed;
    }
  }

  @Override
  public Optional<SessionLocks> locks() {
    return Optional.of(new SessionLocks.Embedded());
  }

  @Override
  public void harden(Connection connection, boolean durable) throws SQLException {
    new Sql(connection).execute(durable ? "checkpoint sync" : "checkpoint");
  }

  /** On the level that is called repeatable here, new rows appear. */
  @Override
  public void freeze(Connection connection) throws SQLException {
    connection.setAutoCommit(false);
    new Sql(connection)
        .execute("set session characteristics as transaction isolation level snapshot");
  }

  @Override
  public Set<Mishap> survives(Connection writer, boolean durable) throws SQLException {
    if (writer.getMetaData().getURL().startsWith("jdbc:h2:mem:")) {
      return Set.of();
    }
    return durable ? Set.of(Mishap.SERVER_KILL, Mishap.POWER_CUT) : Set.of(Mishap.SERVER_KILL);
  }

  @Override
  public Optional<String> durabilityWarning(Connection connection) {
    return Optional.empty();
  }

  private static void set(
      PreparedStatement statement, int index, @Nullable Object value, ColumnType type)
      throws SQLException {
    if (value == null) {
      statement.setNull(index, type.jdbc());
    } else if (value instanceof byte[] bytes) {
      statement.setBytes(index, bytes);
    } else {
      statement.setObject(index, value);
    }
  }
}
