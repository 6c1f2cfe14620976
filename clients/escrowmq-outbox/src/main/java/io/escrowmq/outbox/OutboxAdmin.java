package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.outbox.OutboxBrokers.RejectedRow;
import io.escrowmq.outbox.RowStore.Filter;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The statements of operators, which need no lease. Each call borrows a connection. Thread-safe.
 */
final class OutboxAdmin {
  private static final String IS_REJECTED = RowStates.startsWith(RowStates.REJECTED);

  /** A table with fewer rows is counted at every call. */
  private static final int MIN_LARGE_TABLE_ROWS = 1_000;

  private static final long MAX_COUNT_AGE_MS = 60_000;

  private final DataSource dataSource;
  private final OutboxTable table;
  private final ClientClock clock;
  private volatile @Nullable Totals lastLargeCount;

  private record Totals(long rows, long rejected, long oldestMs, long blocked, long atNanos) {}

  record Counts(long waitingRows, Duration oldestAge, long rejectedRows, long blockedRows) {
    static final Counts NONE = new Counts(0, Duration.ZERO, 0, 0);
  }

  OutboxAdmin(DataSource dataSource, OutboxTable table, ClientClock clock) {
    this.dataSource = dataSource;
    this.table = table;
    this.clock = clock;
  }

  /** Counts the rows. While the table stays large, a count is reused for a millisecond per row. */
  Counts count() throws SQLException {
    try (RelayConnection connection = new RelayConnection(dataSource)) {
      String all = connection.dialect().committed(table.name());
      String first =
          "(select state, created_at_ms from "
              + all
              + " order by "
              + connection.dialect().orderWithinState()
              + connection.dialect().limit(MIN_LARGE_TABLE_ROWS)
              + ") first_rows";
      Totals totals = totalsOf(connection, first);
      if (totals.rows() < MIN_LARGE_TABLE_ROWS) {
        lastLargeCount = null;
        return countsOf(totals);
      }
      Totals known = lastLargeCount;
      if (known == null
          || TimeUnit.NANOSECONDS.toMillis(clock.nanos() - known.atNanos())
              >= Math.min(known.rows(), MAX_COUNT_AGE_MS)) {
        known = totalsOf(connection, all);
        lastLargeCount = known;
      }
      return countsOf(known);
    }
  }

  Counts countUpTo(long id) throws SQLException {
    try (RelayConnection connection = new RelayConnection(dataSource)) {
      String all = connection.dialect().committed(table.name());
      return countsOf(totalsOf(connection, all + " where id <= " + id));
    }
  }

  <T> T withStore(Sql.Mapper<RowStore, T> statements) throws SQLException {
    try (RelayConnection connection = new RelayConnection(dataSource)) {
      return statements.apply(new RowStore(connection, table));
    }
  }

  private Totals totalsOf(RelayConnection connection, String from) throws SQLException {
    String sql =
        """
        select count(*), count(case when %1$s then 1 end),
          min(case when not (%1$s) then created_at_ms end), count(case when %2$s then 1 end)
        from %3$s
        """
            .formatted(IS_REJECTED, RowStates.startsWith(RowStates.BLOCKED), from);
    return connection
        .queryAnyServer(
            sql,
            List.of(),
            row ->
                new Totals(
                    row.getLong(1), row.getLong(2), row.getLong(3), row.getLong(4), clock.nanos()))
        .get(0);
  }

  private Counts countsOf(Totals totals) {
    long waiting = totals.rows() - totals.rejected();
    long ageMs = waiting == 0 ? 0 : Math.max(0, clock.nowMs() - totals.oldestMs());
    return new Counts(waiting, Duration.ofMillis(ageMs), totals.rejected(), totals.blocked());
  }

  List<RejectedMessage> rejected(int limit) throws SQLException {
    return rejectedRows(limit).stream()
        .map(row ->
            new RejectedMessage(
                row.messageId(),
                row.topic(),
                row.orderingKey().isEmpty() ? null : row.orderingKey(),
                Instant.ofEpochMilli(row.createdAtMs()),
                row.reason()))
        .toList();
  }

  List<RejectedRow> rejectedRows(int limit) throws SQLException {
    try (RelayConnection connection = new RelayConnection(dataSource)) {
      Dialect dialect = connection.dialect();
      // The primary key soon leads to many rejected rows, but to a few only through the backlog.
      Totals known = lastLargeCount;
      boolean many = known != null && known.rejected() >= MIN_LARGE_TABLE_ROWS;
      String sql =
          "select message_id, topic, properties, created_at_ms, reason from "
              + (many ? dialect.committed(table.name()) : dialect.byState(table.name()))
              + " where "
              + IS_REJECTED
              + (many ? " order by id" : " order by id + 0")
              + dialect.limit(limit);
      return connection.queryAnyServer(
          sql,
          List.of(),
          row -> {
            String properties = new String(row.getBytes(3), UTF_8);
            return new RejectedRow(
                row.getString(1),
                row.getString(2),
                PropertyCodec.find(properties, PropertyCodec.KEYS).orElse(""),
                PropertyCodec.find(properties, PropertyCodec.ORDERING_KEY).orElse(""),
                row.getLong(4),
                Objects.toString(row.getString(5), ""));
          });
    }
  }

  /**
   * Records a decision for the holder of the lease, and returns the number of affected rows.
   *
   * @param messageId null for all rejected rows
   */
  int resolve(@Nullable String messageId, String decision) throws SQLException {
    return resolveAll(
        messageId == null ? Filter.ALL : Filter.messages(List.of(messageId)), decision);
  }

  int resolveAll(Filter filter, String decision) throws SQLException {
    return resolveAll(filter, Filter.ALL, decision);
  }

  /** Skips the selected rows that no longer pass {@code recheck} at their update. */
  int resolveAll(Filter filter, Filter recheck, String decision) throws SQLException {
    return withStore(store -> {
      int resolved = 0;
      long afterId = 0;
      List<RowId> rows;
      do {
        rows = store.ids(RowStates.REJECTED, afterId, filter);
        for (List<RowId> page : Sql.parts(rows, RowStore.MAX_PAGE_ROWS)) {
          resolved += store.resolve(page, recheck, decision);
          afterId = page.getLast().id();
        }
      } while (rows.size() == RowStore.MAX_LISTED_IDS);
      lastLargeCount = null;
      return resolved;
    });
  }
}
