package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.light.internal.outbox.OutboxBrokers.SentBatch;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The statements that move rows from {@code escrow_outbox} to {@code escrow_outbox_sent} and back.
 * Not thread-safe.
 */
final class KeptBatchStore {
  /** Brokers add the same time to the age up to which inboxes keep their rows. */
  static final long MAX_OUTAGE_MS = Duration.ofDays(2).toMillis();

  private static final long EXPIRY_INTERVAL_MS = 10_000;
  private static final int MAX_EXPIRED_BATCHES = 100;
  private static final int MAX_INSERT_ROWS = 50;
  private static final String COLUMNS =
      "batch_number, source_id, batch_sequence, fingerprint, previous_sequence, sent_at_ms, message_count";

  private final RelayConnection connection;
  private final OutboxTable outbox;
  private final String table;
  private final RowStore rows;
  private final RelayLease lease;
  private final KeepSentPolicy policy;
  private final RelayContext context;
  private long nextExpiryMs;

  /**
   * The next page of expired batches begins at this time, after the index entries of deleted rows.
   */
  private long expiredUpToMs;

  private record Expired(String broker, long number, long sentAtMs) {}

  KeptBatchStore(
      RelayConnection connection,
      OutboxTable outbox,
      RowStore rows,
      RelayLease lease,
      KeepSentPolicy policy,
      RelayContext context) {
    this.connection = connection;
    this.outbox = outbox;
    this.table = outbox.sentTableName();
    this.rows = rows;
    this.lease = lease;
    this.policy = policy;
    this.context = context;
  }

  long keepMs() {
    return policy.keepMs();
  }

  boolean isEnabled() {
    return keepMs() > 0;
  }

  /** Like {@link #read}, and empty if this epoch keeps no batches. */
  List<KeptBatch> before(String broker, long number, int limit) throws SQLException {
    return isEnabled() ? read(broker, number, limit) : List.of();
  }

  /** Returns a broker's batches below a number, newest first. */
  List<KeptBatch> read(String broker, long number, int limit) throws SQLException {
    Dialect dialect = connection.dialect();
    String sql =
        "select %s from %s where broker = ? and batch_number < ? order by batch_number desc"
            .formatted(COLUMNS, dialect.byId(table));
    return connection.query(
        sql + dialect.limit(limit),
        List.of(broker, number),
        row ->
            new KeptBatch(
                row.getLong(1),
                new SentBatch(row.getString(2), row.getLong(3), row.getLong(4)),
                row.getLong(5),
                row.getLong(6),
                row.getLong(7)));
  }

  Optional<KeptBatch> newest(String broker) throws SQLException {
    return before(broker, Long.MAX_VALUE, 1).stream().findFirst();
  }

  BatchContent content(String broker, KeptBatch batch) throws SQLException {
    List<BatchContent> found =
        connection.query(
            "select messages from " + table + " where broker = ? and batch_number = ?",
            List.of(broker, batch.number()),
            row -> BatchContent.decode(row.getBytes(1)));
    RowStore.requireAll(1, found.size());
    return found.get(0);
  }

  /**
   * Stores a batch and deletes its rows, provided that the lease is still held.
   *
   * @param needsPrevious whether the batch with the preceding number must exist
   * @return the number of deleted rows
   */
  int keep(String broker, KeptBatch kept, BatchContent content, boolean needsPrevious)
      throws SQLException {
    SentBatch batch = kept.batch();
    List<@Nullable Object> values = new ArrayList<>();
    String sql =
        "insert into %s (broker, %s, messages) ".formatted(table, COLUMNS)
            + selectIfHeld(
                List.of(
                    broker,
                    kept.number(),
                    batch.source(),
                    batch.sequence(),
                    batch.fingerprint(),
                    kept.previousSequence(),
                    kept.sentAtMs(),
                    kept.messages(),
                    content.encode()),
                values);
    if (needsPrevious) {
      sql +=
          " and exists (select 1 from " + table + " p where p.broker = ? and p.batch_number = ?)";
      values.addAll(List.of(broker, kept.number() - 1));
    }
    return rows.deleteAfter(sql, values, OutboxRow.ids(content.rows()));
  }

  /**
   * Makes the rows of a batch new again, and deletes the batch. Can be repeated after a failure.
   * The rows keep their ids, which put them before all later rows of their keys. They get other
   * nonces, so that a former holder's late deletion misses them.
   */
  void requeue(String broker, KeptBatch batch) throws SQLException {
    List<OutboxRow> lost = content(broker, batch).rows();
    rows.delete(rows.existing(OutboxRow.ids(lost)));
    Map<Long, Long> nonces = new HashMap<>();
    rows.withSameIds(OutboxRow.ids(lost)).forEach(row -> nonces.put(row.id(), row.nonce()));
    insert(lost.stream().filter(row -> !nonces.containsKey(row.id())).toList(), true);
    // After a restart of the identity column, another message can have the id.
    insert(
        lost.stream()
            .filter(row -> nonces.getOrDefault(row.id(), nextNonce(row)) != nextNonce(row))
            .toList(),
        false);
    RowStore.requireAll(1, delete(broker, batch.number(), batch.number(), batch.sentAtMs()));
  }

  private static long nextNonce(OutboxRow row) {
    return row.rowId().nonce() + 1;
  }

  private void insert(List<OutboxRow> lost, boolean withIds) throws SQLException {
    Dialect dialect = connection.dialect();
    // The other databases derive no column types for the parameters of a union.
    int maxRows = dialect == Dialect.POSTGRESQL || dialect == Dialect.MYSQL ? MAX_INSERT_ROWS : 1;
    for (List<OutboxRow> part : Sql.parts(lost, maxRows)) {
      List<@Nullable Object> values = new ArrayList<>();
      List<String> selects = new ArrayList<>();
      for (OutboxRow row : part) {
        List<Object> columns = columnsOf(row);
        selects.add(selectIfHeld(columns.subList(withIds ? 0 : 1, columns.size()), values));
      }
      String query = String.join(" union all ", selects);
      String sql =
          withIds
              ? dialect.insertWithIds(outbox.name(), "id, " + OutboxTable.COLUMNS, query)
              : "insert into " + outbox.name() + " (" + OutboxTable.COLUMNS + ") " + query;
      RowStore.requireAll(part.size(), connection.updateRows(sql, values));
    }
  }

  private static List<Object> columnsOf(OutboxRow row) {
    byte[] body = new byte[row.bodyBytes()];
    row.body().duplicate().get(body);
    return List.of(
        row.id(),
        nextNonce(row),
        PropertyCodec.find(row.properties(), PropertyCodec.ID).orElse("unknown"),
        row.topic(),
        row.keyHash(),
        row.createdAtMs(),
        (long) body.length,
        row.properties().getBytes(UTF_8),
        body);
  }

  private String selectIfHeld(List<Object> columns, List<@Nullable Object> values)
      throws SQLException {
    Dialect dialect = connection.dialect();
    columns.forEach(column -> values.add(dialect.selected(column)));
    return "select "
        + Sql.repeat("?", columns)
        + (dialect == Dialect.MYSQL || dialect == Dialect.ORACLE ? " from dual" : "")
        + " where "
        + lease.heldCondition(values);
  }

  boolean isExpiryDue() {
    return (isEnabled() || policy.deletesAll()) && context.nowMs() >= nextExpiryMs;
  }

  /**
   * Deletes one page of the expired batches of all brokers, and signals the context if more remain.
   *
   * @param reconciled whether a broker is known to have its batches; another may be in a restore
   */
  void deleteExpired(List<String> brokers, Predicate<String> reconciled) throws SQLException {
    long cutoffMs = policy.expiredUpToMs(brokers);
    String sql =
        "select broker, batch_number, sent_at_ms from "
            + table
            + " where sent_at_ms between ? and ? order by sent_at_ms"
            + connection.dialect().limit(MAX_EXPIRED_BATCHES);
    List<Expired> page =
        connection.query(
            sql,
            List.of(expiredUpToMs, cutoffMs),
            row -> new Expired(row.getString(1), row.getLong(2), row.getLong(3)));
    int deleted = 0;
    for (var numbers :
        page.stream()
            .collect(
                Collectors.groupingBy(Expired::broker, Collectors.summarizingLong(Expired::number)))
            .entrySet()) {
      String broker = numbers.getKey();
      boolean punctual = reconciled.test(broker) || BrokerBindings.isSetAside(broker);
      long maxSentAtMs = punctual ? cutoffMs : cutoffMs - MAX_OUTAGE_MS;
      deleted +=
          delete(broker, numbers.getValue().getMin(), numbers.getValue().getMax(), maxSentAtMs);
    }
    if (deleted >= MAX_EXPIRED_BATCHES) {
      expiredUpToMs = page.get(page.size() - 1).sentAtMs();
      context.signal();
    } else {
      expiredUpToMs = 0;
      nextExpiryMs = context.nowMs() + EXPIRY_INTERVAL_MS;
    }
  }

  private int delete(String broker, long first, long last, long maxSentAtMs) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>(List.of(broker, first, last, maxSentAtMs));
    // The addition keeps optimizers away from the index of times.
    return connection.updateRows(
        connection.dialect().delete(table)
            + " where broker = ? and batch_number between ? and ? and sent_at_ms + 0 <= ? and "
            + lease.heldCondition(values),
        values);
  }
}
