package io.escrowmq.inbox.checkpoint;

import io.escrowmq.inbox.checkpoint.CheckpointBroker.Checkpoint;
import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.StoredKeys;
import io.escrowmq.tables.internal.TableLocator;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The statements for one row of {@code escrow_inbox_checkpoint}. */
record CheckpointTable(CheckpointDatabase database, String group, String broker, String tenant) {

  private static final String NAME = "escrow_inbox_checkpoint";
  private static final String BY_KEY =
      " where consumer_group = ? and broker_name = ? and tenant = ?";
  private static final int TIMEOUT_SECONDS = 10;

  /** The search for a group's newest row may pass all rows of the other groups. */
  private static final int SCAN_TIMEOUT_MS = 600_000;

  /**
   * A row.
   *
   * @param messageKey a message that was processed shortly before the checkpoint
   */
  record Row(Checkpoint checkpoint, @Nullable String messageKey) {}

  /**
   * The table that a connection reaches, and the URL and user by which the connection reaches it.
   */
  record Address(String location, String login) {

    static Address of(Connection connection, TableSchema schema) throws SQLException {
      DatabaseMetaData about = connection.getMetaData();
      return new Address(
          new TableLocator(schema, NAME).location(connection),
          about.getURL() + " " + about.getUserName());
    }
  }

  Row read(Connection connection) throws SQLException {
    Dialect dialect = Dialect.of(connection);
    List<Row> rows =
        sql(connection)
            .query(
                "select epoch, sequence_no, checkpoint_id, positions, message_key, consumer_group, broker_name, tenant from "
                    + table()
                    + BY_KEY,
                row -> rowOf(dialect, row),
                group,
                broker,
                tenantKey());
    return rows.isEmpty() ? new Row(Checkpoint.NONE, null) : rows.get(0);
  }

  private Row rowOf(Dialect dialect, ResultSet row) throws SQLException {
    if (!StoredKeys.has(row, 6, group)
        || !StoredKeys.has(row, 7, broker)
        || !StoredKeys.has(row, 8, tenantKey())) {
      String key = group + " " + broker + " " + tenantKey();
      throw new SQLException(
          StoredKeys.conflict(dialect, table(), "consumer_group, broker_name and tenant", key));
    }
    return new Row(
        new Checkpoint(
            row.getLong(1),
            row.getLong(2),
            row.getLong(3),
            new String(row.getBytes(4), StandardCharsets.US_ASCII)),
        row.getObject(5) == null ? null : dialect.readKey(row, 5));
  }

  /** Like {@link #read}, but fails on a read-only replica, whose row may be outdated. */
  Row readPrimary(Connection connection) throws SQLException {
    sql(connection)
        .update("update " + table() + " set epoch = epoch" + BY_KEY, group, broker, tenantKey());
    return read(connection);
  }

  /** Replaces a row in auto-commit mode. Returns false if another instance came first. */
  boolean replace(Connection connection, Row old, Checkpoint next, List<String> keys)
      throws SQLException {
    String key = keys.isEmpty() ? old.messageKey() : keys.get(0);
    List<@Nullable Object> values =
        new ArrayList<>(
            List.of(
                next.epoch(),
                next.sequence(),
                next.id(),
                next.positions().getBytes(StandardCharsets.US_ASCII)));
    values.add(isMissing(connection, key) ? null : key);
    values.addAll(List.of(group, broker, tenantKey()));
    String statement =
        "insert into "
            + table()
            + " (epoch, sequence_no, checkpoint_id, positions, message_key, consumer_group, broker_name, tenant) values (?, ?, ?, ?, ?, ?, ?, ?)";
    if (!old.checkpoint().equals(Checkpoint.NONE)) {
      statement =
          "update "
              + table()
              + " set epoch = ?, sequence_no = ?, checkpoint_id = ?, positions = ?, message_key = ?"
              + BY_KEY
              + " and checkpoint_id = ?";
      values.add(old.checkpoint().id());
    }
    return sql(connection).tryWrite(statement, values.toArray());
  }

  boolean isMissing(Connection connection, @Nullable String key) throws SQLException {
    return key != null && !hasProcessed(connection, List.of(key));
  }

  boolean hasProcessed(Connection connection, List<String> keys) throws SQLException {
    return database.processed().containsAll(sql(connection), database.schema(), group, keys);
  }

  long lastProcessedMs(Connection connection) throws SQLException {
    try (Reset _ = PooledConnections.replaceTimeout(connection, _ -> true, SCAN_TIMEOUT_MS)) {
      return database.processed().lastProcessedMs(Sql.on(connection), database.schema(), group);
    }
  }

  /** Never empty, because Oracle stores an empty text as null. */
  private String tenantKey() {
    return "/" + tenant;
  }

  private String table() {
    return database.schema().qualify(NAME);
  }

  private static Sql sql(Connection connection) {
    return new Sql(connection, TIMEOUT_SECONDS);
  }
}
