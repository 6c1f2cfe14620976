package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.PropertyCodec;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The statements of operators, which need no lease. Each call borrows a connection. Thread-safe.
 */
final class OutboxAdmin {
  private static final String IS_REJECTED = RowStates.startsWith(RowStates.REJECTED);

  private final DataSource dataSource;
  private final OutboxTable table;
  private final ClientClock clock;

  record Counts(long waitingRows, Duration oldestAge, long rejectedRows, long blockedRows) {
    static final Counts NONE = new Counts(0, Duration.ZERO, 0, 0);
  }

  OutboxAdmin(DataSource dataSource, OutboxTable table, ClientClock clock) {
    this.dataSource = dataSource;
    this.table = table;
    this.clock = clock;
  }

  Counts count() throws SQLException {
    try (RelayConnection connection = new RelayConnection(dataSource)) {
      String sql =
          """
          select count(*), count(case when %1$s then 1 end),
            min(case when not (%1$s) then created_at_ms end), count(case when %2$s then 1 end)
          from %3$s
          """
              .formatted(
                  IS_REJECTED,
                  RowStates.startsWith(RowStates.BLOCKED),
                  connection.dialect().committed(table.name()));
      return connection.queryAnyServer(sql, List.of(), this::countsOf).get(0);
    }
  }

  private Counts countsOf(ResultSet row) throws SQLException {
    long waiting = row.getLong(1) - row.getLong(2);
    long ageMs = waiting == 0 ? 0 : Math.max(0, clock.nowMs() - row.getLong(3));
    return new Counts(waiting, Duration.ofMillis(ageMs), row.getLong(2), row.getLong(4));
  }

  List<RejectedMessage> rejected(int limit) throws SQLException {
    try (RelayConnection connection = new RelayConnection(dataSource)) {
      String sql =
          selectRejected(
              connection.dialect(),
              "message_id, topic, properties, created_at_ms, reason",
              "",
              limit);
      return connection.queryAnyServer(
          sql,
          List.of(),
          row ->
              new RejectedMessage(
                  row.getString(1),
                  row.getString(2),
                  PropertyCodec.find(new String(row.getBytes(3), UTF_8), PropertyCodec.ORDERING_KEY)
                      .orElse(null),
                  Instant.ofEpochMilli(row.getLong(4)),
                  Objects.toString(row.getString(5), "")));
    }
  }

  /**
   * Records a decision for the holder of the lease, and returns the number of affected rows.
   *
   * @param messageId null for all rejected rows
   */
  int resolve(@Nullable String messageId, String decision) throws SQLException {
    try (RelayConnection connection = new RelayConnection(dataSource)) {
      RowStore store = new RowStore(connection, table);
      String sql =
          selectRejected(
              connection.dialect(),
              "id, nonce",
              " and id > ? and message_id = coalesce(?, message_id)",
              RowStore.MAX_PAGE_ROWS);
      int resolved = 0;
      long afterId = 0;
      List<RowId> rows;
      do {
        rows =
            connection.query(
                sql,
                Arrays.<@Nullable Object>asList(afterId, messageId),
                row -> new RowId(row.getLong(1), row.getLong(2)));
        if (!rows.isEmpty()) {
          resolved += store.resolve(rows, decision);
          afterId = rows.get(rows.size() - 1).id();
        }
      } while (rows.size() == RowStore.MAX_PAGE_ROWS);
      return resolved;
    }
  }

  private String selectRejected(
      OutboxDialect dialect, String columns, String condition, int limit) {
    return "select "
        + columns
        + " from "
        + dialect.committed(table.name())
        + " where "
        + IS_REJECTED
        + condition
        + " order by id"
        + dialect.limit(limit);
  }
}
