package io.escrowmq.inbox;

import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.StoredKeys;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Deletes, in short transactions, the inbox or step rows that are old by both the given clock and
 * the database's. Each statement covers a time range with about one batch of rows, so no statement
 * passes the rows of an earlier one again. Thread-safe.
 */
final class OldRowDeleter {

  /** Oracle accepts at most 1,000 values in a list. */
  private static final int BATCH_SIZE = 1000;

  private static final String IN_RANGE = " where processed_at_ms > ? and processed_at_ms <= ?";

  private final String table;
  private final Clock clock;

  /** The next old rows in the order of time. Further rows may have the time of the last one. */
  private record Batch(int rows, long untilMs) {}

  OldRowDeleter(String table, Clock clock) {
    this.table = table;
    this.clock = clock;
  }

  /**
   * Reads keys without locks and deletes by primary key, because a delete on MySQL locks every row
   * that it scans.
   */
  private int deleteOfGroup(Connection connection, String group, long afterMs, long untilMs)
      throws SQLException {
    Dialect dialect = Dialect.of(connection);
    // The case keeps optimizers away from the primary key, which has all rows of the group.
    String sql =
        "select message_key, consumer_group from "
            + table
            + IN_RANGE
            + " and case when consumer_group = ? then 1 else 0 end = 1";
    Sql.Mapper<ResultSet, Optional<String>> keyOfGroup =
        row ->
            StoredKeys.has(row, 2, group) ? Optional.of(dialect.readKey(row, 1)) : Optional.empty();
    List<String> keys =
        Sql.on(connection).query(sql, keyOfGroup, afterMs, untilMs, group).stream()
            .flatMap(Optional::stream)
            .toList();
    int deleted = 0;
    for (List<String> part : Sql.parts(keys, BATCH_SIZE)) {
      String delete =
          "delete from %s%s and consumer_group = ? and message_key in (%s)%s"
              .formatted(
                  table,
                  IN_RANGE,
                  Sql.repeat("?", part),
                  dialect.stopAfter(part.size(), "message_key"));
      Object[] values = Stream.concat(Stream.of(afterMs, untilMs, group), part.stream()).toArray();
      deleted += Sql.on(connection).update(delete, values);
    }
    return deleted;
  }

  private int deleteRange(Connection connection, long afterMs, Batch batch) throws SQLException {
    String limit = Dialect.of(connection).stopAfter(batch.rows(), "processed_at_ms");
    return Sql.on(connection)
        .update("delete from " + table + IN_RANGE + limit, afterMs, batch.untilMs());
  }

  /**
   * Returns the number of deleted rows. Ends early on an interrupt.
   *
   * @param group null for the rows of all groups or steps
   * @param youngerThan null for no limit
   */
  int delete(
      DataSource database,
      @Nullable String group,
      Duration olderThan,
      @Nullable Duration youngerThan)
      throws SQLException {
    // The clock is read first, because a connection may take long to get.
    long startMs = clock.millis();
    return PooledConnections.withAutoCommit(
        database,
        connection -> {
          long nowMs = Math.min(startMs, databaseMs(connection));
          long lastMs = nowMs - olderThan.toMillis() - 1;
          long afterMs = youngerThan == null ? Long.MIN_VALUE : nowMs - youngerThan.toMillis();
          int deleted = 0;
          Batch batch;
          do {
            batch = nextBatch(connection, afterMs, lastMs);
            if (batch.rows() == 0) {
              break;
            }
            int rows =
                group == null
                    ? deleteRange(connection, afterMs, batch)
                    : deleteOfGroup(connection, group, afterMs, batch.untilMs());
            deleted += rows;
            // A delete with a limit can leave rows of the last millisecond.
            afterMs = batch.untilMs() - (group == null && rows > 0 ? 1 : 0);
          } while (batch.rows() == BATCH_SIZE && !Thread.currentThread().isInterrupted());
          return deleted;
        });
  }

  private Batch nextBatch(Connection connection, long afterMs, long lastMs) throws SQLException {
    String sql =
        "select count(*), max(processed_at_ms) from (select processed_at_ms from "
            + table
            + " where processed_at_ms > ? order by processed_at_ms"
            + Dialect.of(connection).limit(BATCH_SIZE)
            + ") next_rows where processed_at_ms <= ?";
    return Sql.on(connection)
        .query(
            sql,
            row -> new Batch(row.getInt(1), row.getInt(1) < BATCH_SIZE ? lastMs : row.getLong(2)),
            afterMs,
            lastMs)
        .get(0);
  }

  /** Returns the database's time. The query names the table, because Oracle requires one. */
  private long databaseMs(Connection connection) throws SQLException {
    String sql = "select current_timestamp, count(*) from " + table + " where 1 = 0";
    return Sql.on(connection).query(sql, row -> row.getTimestamp(1).getTime()).get(0);
  }
}
