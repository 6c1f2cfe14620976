package io.escrowmq.outbox;

import static io.escrowmq.outbox.RowConditions.exactState;
import static io.escrowmq.outbox.RowConditions.hasKeyOf;
import static io.escrowmq.outbox.RowConditions.in;
import static io.escrowmq.outbox.RowConditions.isInState;
import static io.escrowmq.outbox.RowConditions.isStateBinary;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The relay's statements on {@code escrow_outbox}. A list has at most one page. Not thread-safe.
 */
final class RowStore {
  /**
   * MariaDB turns a list of 1,000 values into a join, Oracle allows no longer list, and SQL Server
   * allows 2,100 parameters.
   */
  static final int MAX_PAGE_ROWS = 999;

  /** The largest result of {@link #ids}, which occupies about 4 MB. */
  static final int MAX_LISTED_IDS = 100_000;

  /** The number of rows that one call of {@link #layouts} reads. */
  static final int MAX_GROUPED_ROWS = 20_000;

  /** The reasons that name a missing topic or permission. Brokers send no code with a refusal. */
  private static final String IS_RETRIABLE =
      "(reason like 'topic % does not exist%' or reason like 'user %')";

  private static final int MAX_INLINE_BODY_BYTES = 8 << 10;
  private static final int MAX_REASON_CHARACTERS = 1_000;

  private final RelayConnection connection;
  private final String table;

  /** Returns further SQL conditions, and adds their parameters. */
  interface Filter {
    Filter ALL = (dialect, values) -> "";
    Filter RETRIABLE = (dialect, values) -> " and " + IS_RETRIABLE;

    String condition(Dialect dialect, List<@Nullable Object> values);

    static Filter messages(List<String> ids) {
      return (Dialect dialect, List<@Nullable Object> values) ->
          " and " + in(dialect.exact("message_id"), dialect.exact("?"), ids, values);
    }

    static Filter retriable(List<String> topics) {
      return (Dialect dialect, List<@Nullable Object> values) ->
          " and "
              + IS_RETRIABLE
              + " and "
              + in(dialect.exact("topic"), dialect.exact("?"), topics, values);
    }
  }

  /** The rows of one topic with one stored layout, which is null for an earlier release. */
  record LayoutGroup(String topic, @Nullable String layout, long rows, long lastId) {}

  RowStore(RelayConnection connection, OutboxTable table) {
    this.connection = connection;
    this.table = table.name();
  }

  Dialect dialect() throws SQLException {
    return connection.dialect();
  }

  /** Returns the first rows of a state above an id, in the order of ids. */
  List<OutboxRow> read(String state, long afterId, int limit) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>();
    return select(rowsAfter(state, afterId, values), values, limit);
  }

  /** Groups the first rows of a broker's state above an id. */
  List<LayoutGroup> layouts(String state, long afterId) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>();
    String sql =
        "select min(topic) t, min(reason) r, count(*) n, max(id) m from (select topic, reason, id from %s%s) assigned group by %s, %s"
            .formatted(
                rowsAfter(state, afterId, values),
                dialect().limit(MAX_GROUPED_ROWS),
                dialect().exact("topic"),
                dialect().exact("reason"));
    return connection.query(
        sql,
        values,
        row -> new LayoutGroup(row.getString(1), row.getString(2), row.getLong(3), row.getLong(4)));
  }

  private String rowsAfter(String state, long afterId, List<@Nullable Object> values)
      throws SQLException {
    values.addAll(List.of(state, afterId));
    if (dialect() != Dialect.POSTGRESQL) {
      values.add(state);
      return "%s where state = ? and id > ? and %s = %s order by %s"
          .formatted(
              dialect().byState(table),
              exactState(dialect(), "state"),
              exactState(dialect(), "?"),
              dialect().orderWithinState());
    }
    // With an equality, PostgreSQL may follow the primary key through the rows of all states.
    values.add(state);
    return table + " where (state, id) > (?, ?) and state <= ? order by state, id";
  }

  /**
   * Returns the first rows above an id in all states with a prefix, in the order of ids. The
   * database sorts all rows of these states, so one call returns many pages.
   */
  List<RowId> ids(String prefix, long afterId, Filter filter) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>(List.of(afterId));
    // The additions keep optimizers away from the primary key, which has the rows of all states.
    String sql =
        "select id, nonce from "
            + dialect().byState(table)
            + " where "
            + RowStates.startsWith(prefix)
            + " and id + 0 > ?"
            + filter.condition(dialect(), values)
            + " order by id + 0"
            + dialect().limit(MAX_LISTED_IDS);
    return connection.query(sql, values, row -> new RowId(row.getLong(1), row.getLong(2)));
  }

  /** Returns up to one page of the topics with rows that {@link Filter#retriable} selects. */
  List<String> retriableTopics() throws SQLException {
    String sql =
        "select min(topic) t from %s where %s and %s group by %s order by t"
            .formatted(
                dialect().byState(table),
                RowStates.startsWith(RowStates.REJECTED),
                IS_RETRIABLE,
                dialect().exact("topic"));
    return connection.query(
        sql + dialect().limit(MAX_PAGE_ROWS), List.of(), row -> row.getString(1));
  }

  /**
   * Returns those of the rows that are still in a state, in the order of ids.
   *
   * @param state the state, or its prefix
   * @param reason null for any reason
   */
  List<OutboxRow> readAgain(List<RowId> rows, String state, @Nullable String reason)
      throws SQLException {
    List<@Nullable Object> values = new ArrayList<>();
    String condition = isInState(state, values) + " and " + isOneOf(rows, values);
    if (reason != null) {
      condition += " and reason = ?";
      values.add(reason);
    }
    return select(
        dialect().byId(table) + " where " + condition + " order by id + 0", values, MAX_PAGE_ROWS);
  }

  /**
   * Returns the first blocked rows with the keys of the given rows, key by key in the order of ids.
   */
  List<OutboxRow> readBlockedBy(List<OutboxRow> rows) throws SQLException {
    long keyHash = rows.get(0).keyHash();
    if (rows.stream().allMatch(row -> row.keyHash() == keyHash)) {
      return read(RowStates.BLOCKED + keyHash, 0, MAX_PAGE_ROWS);
    }
    List<@Nullable Object> values = new ArrayList<>();
    String condition = hasKeyOf(RowStates.BLOCKED, rows, values);
    return select(
        dialect().byState(table) + " where " + condition + " order by state, id",
        values,
        MAX_PAGE_ROWS);
  }

  private List<OutboxRow> select(String clauses, List<? extends @Nullable Object> values, int limit)
      throws SQLException {
    Dialect dialect = dialect();
    String sql =
        "select "
            + dialect.isReplica()
            + ", id, nonce, topic, key_hash, created_at_ms, body_bytes, properties,"
            + " case when body_bytes <= "
            + MAX_INLINE_BODY_BYTES
            + " then body end from "
            + clauses
            + dialect.limit(limit);
    List<OutboxRow> rows = connection.query(sql, values, RowStore::rowOf);
    return !rows.isEmpty() && connection.correctIsolation()
        ? connection.query(sql, values, RowStore::rowOf)
        : rows;
  }

  private static OutboxRow rowOf(ResultSet row) throws SQLException {
    RelayConnection.fromPrimary(row);
    return new OutboxRow(
        new RowId(row.getLong(2), row.getLong(3)),
        row.getString(4),
        row.getLong(5),
        row.getLong(6),
        row.getInt(7),
        new String(row.getBytes(8), UTF_8),
        bufferOf(row.getBytes(9)));
  }

  private static ByteBuffer bufferOf(byte @Nullable [] bytes) {
    return bytes == null ? ByteBuffer.allocate(0) : ByteBuffer.wrap(bytes);
  }

  /** Returns the rows with the bodies that were too large for a page. */
  List<OutboxRow> withWholeBodies(List<OutboxRow> rows) throws SQLException {
    List<RowId> large =
        rows.stream().filter(row -> row.unreadBytes() > 0).map(OutboxRow::rowId).toList();
    Map<Long, ByteBuffer> bodies = new HashMap<>();
    selectById("id, body", large, row -> Map.entry(row.getLong(1), bufferOf(row.getBytes(2))))
        .forEach(body -> bodies.put(body.getKey(), body.getValue()));
    requireAll(large.size(), bodies.size());
    return rows.stream()
        .map(row -> row.withBody(bodies.getOrDefault(row.id(), row.body())))
        .toList();
  }

  /** Returns those of the rows that exist, in the order of ids. */
  List<OutboxRow> readWhole(List<RowId> rows) throws SQLException {
    return withWholeBodies(readAgain(rows, "%", null));
  }

  /** Returns the rows that have the ids of these rows, whatever their nonces. */
  List<RowId> withSameIds(List<RowId> rows) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>();
    String condition = in("id", rows.stream().map(RowId::id).toList(), values);
    return connection.query(
        "select id, nonce from " + dialect().byId(table) + " where " + condition + " order by id",
        values,
        row -> new RowId(row.getLong(1), row.getLong(2)));
  }

  List<RowId> existing(List<RowId> rows) throws SQLException {
    return selectById("id, nonce", rows, row -> new RowId(row.getLong(1), row.getLong(2)));
  }

  private <T> List<T> selectById(String columns, List<RowId> rows, Sql.Mapper<ResultSet, T> mapper)
      throws SQLException {
    if (rows.isEmpty()) {
      return List.of();
    }
    List<@Nullable Object> values = new ArrayList<>();
    return connection.query(
        "select " + columns + " from " + dialect().byId(table) + " where " + isOneOf(rows, values),
        values,
        mapper);
  }

  /** Returns the id of the first rejected or resolved row for each of these rows' key hashes. */
  Map<Long, Long> firstRejectedIds(List<OutboxRow> rows) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>();
    // Without READPAST, because SQL Server would skip a row while an operator resolves it.
    String from =
        dialect() == Dialect.SQL_SERVER ? dialect().byId(table) : dialect().byState(table);
    String select = "select key_hash, id from " + from + " where ";
    String sql =
        select
            + hasKeyOf(RowStates.REJECTED, rows, values)
            + " union all "
            + select
            + hasKeyOf(RowStates.RESOLVED, rows, values);
    Map<Long, Long> ids = new HashMap<>();
    connection
        .query(sql, values, row -> Map.entry(row.getLong(1), row.getLong(2)))
        .forEach(row -> ids.merge(row.getKey(), row.getValue(), Math::min));
    return ids;
  }

  /** Returns the lowest id of each state with a prefix, by the rest of the state. */
  Map<String, Long> firstIds(String prefix) throws SQLException {
    if (dialect() == Dialect.POSTGRESQL) {
      return firstIdsBySkipping(prefix);
    }
    String sql =
        "select %s, min(id) from %s where %s group by %s"
            .formatted(
                isStateBinary(dialect()) ? "state" : "min(state)",
                dialect().byState(table),
                RowStates.startsWith(prefix),
                exactState(dialect(), "state"));
    Map<String, Long> ids = new TreeMap<>();
    connection
        .query(sql, List.of(), row -> Map.entry(row.getString(1), row.getLong(2)))
        .forEach(row -> ids.put(row.getKey().substring(prefix.length()), row.getValue()));
    return ids;
  }

  /** Reads one row of each state, because PostgreSQL's {@code group by} reads all rows. */
  private Map<String, Long> firstIdsBySkipping(String prefix) throws SQLException {
    String sql =
        "select state, id from "
            + table
            + " where state > ? and "
            + RowStates.startsWith(prefix)
            + " order by state, id limit 1";
    Map<String, Long> ids = new TreeMap<>();
    String state = prefix;
    while (true) {
      List<Map.Entry<String, Long>> next =
          connection.query(sql, List.of(state), row -> Map.entry(row.getString(1), row.getLong(2)));
      if (next.isEmpty()) {
        return ids;
      }
      state = next.get(0).getKey();
      ids.put(state.substring(prefix.length()), next.get(0).getValue());
    }
  }

  /** Whether a row is in a state with the prefix. */
  boolean hasRows(String prefix) throws SQLException {
    String from =
        dialect() == Dialect.SQL_SERVER ? dialect().byId(table) : dialect().byState(table);
    String sql =
        "select state from "
            + from
            + " where "
            + RowStates.startsWith(prefix)
            + (dialect() == Dialect.ORACLE ? "" : " order by state")
            + dialect().limit(1);
    return !connection.query(sql, List.of(), row -> row.getString(1)).isEmpty();
  }

  long maxId() throws SQLException {
    return connection
        .query(
            "select max(id) from " + dialect().committed(table), List.of(), row -> row.getLong(1))
        .get(0);
  }

  /**
   * Returns the open and prepared transactions that have written to the table, on PostgreSQL. An
   * insert takes this lock before it draws an id, and releases the lock after its row is visible.
   */
  List<String> openWriters() throws SQLException {
    return connection.query(
        "select virtualtransaction from pg_catalog.pg_locks where mode = 'RowExclusiveLock' and relation = ?::regclass",
        List.of(table),
        row -> row.getString(1));
  }

  int delete(List<RowId> rows) throws SQLException {
    if (rows.isEmpty()) {
      return 0;
    }
    List<@Nullable Object> values = new ArrayList<>();
    int deleted =
        connection.updateRows(dialect().delete(table) + " where " + isOneOf(rows, values), values);
    if (deleted < rows.size() && !existing(rows).isEmpty()) {
      throw new SQLException(
          "sent rows stay in "
              + table
              + " after their deletion; remove the table's row-level security, rules and triggers");
    }
    return deleted;
  }

  /**
   * Executes the conditional insert of one row, and deletes the rows if that row was inserted.
   * PostgreSQL needs one commit for both.
   */
  int deleteAfter(String insert, List<@Nullable Object> values, List<RowId> rows)
      throws SQLException {
    if (dialect() != Dialect.POSTGRESQL) {
      requireAll(1, connection.updateRows(insert, values));
      return delete(rows);
    }
    String sql =
        "with kept as (%s returning 1) delete from %s where exists (select 1 from kept) and %s"
            .formatted(insert, table, isOneOf(rows, values));
    requireAll(rows.size(), connection.updateRows(sql, values));
    return rows.size();
  }

  /**
   * Changes the state of rows, provided that the lease is still held.
   *
   * @param from the current state, or its prefix
   * @param to the new state, or a prefix that the key hash follows
   * @throws SQLException also if another session has taken the lease or changed a row
   */
  void move(List<OutboxRow> rows, String from, String to, @Nullable String reason, RelayLease lease)
      throws SQLException {
    List<@Nullable Object> values = new ArrayList<>();
    String sql =
        stateUpdate(OutboxRow.ids(rows), from, to, reason, values)
            + " and "
            + lease.heldCondition(values);
    requireAll(rows.size(), connection.updateRows(sql, values));
  }

  /** Deletes rows that were not sent, provided that the lease is still held. */
  void discard(List<OutboxRow> rows, RelayLease lease) throws SQLException {
    if (rows.isEmpty()) {
      return;
    }
    List<@Nullable Object> values = new ArrayList<>();
    String sql =
        dialect().delete(table)
            + " where "
            + isOneOf(OutboxRow.ids(rows), values)
            + " and "
            + lease.heldCondition(values);
    requireAll(rows.size(), connection.updateRows(sql, values));
  }

  /** Records an operator's decision, and returns the number of rows that were still rejected. */
  int resolve(List<RowId> rows, Filter recheck, String decision) throws SQLException {
    List<@Nullable Object> values = new ArrayList<>();
    String sql = stateUpdate(rows, RowStates.REJECTED, RowStates.RESOLVED, decision, values);
    return connection.updateRows(sql + recheck.condition(dialect(), values), values);
  }

  /** Exempts the present rejected rows from {@link Filter#retriable}, and returns their number. */
  int leaveRejectedToOperator() throws SQLException {
    String reason =
        "reason = concat('waits for an operator: ', %s(reason, 1, 900))"
            .formatted(dialect() == Dialect.ORACLE ? "substr" : "substring");
    int changed = 0;
    List<RowId> rows;
    do {
      rows = ids(RowStates.REJECTED, 0, Filter.RETRIABLE);
      for (List<RowId> page : Sql.parts(rows, MAX_PAGE_ROWS)) {
        List<@Nullable Object> values = new ArrayList<>();
        String condition = IS_RETRIABLE + " and " + isOneOf(page, values);
        changed +=
            connection.updateRows(dialect().update(table, reason) + " where " + condition, values);
      }
    } while (rows.size() == MAX_LISTED_IDS);
    return changed;
  }

  private String stateUpdate(
      List<RowId> rows,
      String from,
      String to,
      @Nullable String reason,
      List<@Nullable Object> values)
      throws SQLException {
    values.add(to);
    values.add(
        reason == null
            ? null
            : reason
                .substring(0, Math.min(reason.length(), MAX_REASON_CHARACTERS))
                .replace('\0', ' '));

    String assignments =
        "state = " + (to.endsWith(":") ? "concat(?, key_hash)" : "?") + ", reason = ?";
    return dialect().update(table, assignments)
        + " where "
        + isInState(from, values)
        + " and "
        + isOneOf(rows, values);
  }

  static void requireAll(int expected, int found) throws SQLException {
    if (found != expected) {
      throw new SQLException(
          "another session has taken the lease or changed rows; the relay reads the table again");
    }
  }

  private String isOneOf(List<RowId> rows, List<@Nullable Object> values) throws SQLException {
    if (dialect() == Dialect.POSTGRESQL) {
      values.add(rows.stream().mapToLong(RowId::id).toArray());
      values.add(rows.stream().mapToLong(RowId::nonce).toArray());
      // With the statistics of an empty table, a plain condition may scan the whole index of
      // states.
      // The order selects the primary key. A row that another session changes meanwhile is not
      // found.
      return "ctid = any(array(select ctid from "
          + table
          + " where id = any(?) order by id)) and nonce = any(?)";
    }
    return in("id", rows.stream().map(RowId::id).toList(), values)
        + " and "
        + in("nonce", rows.stream().map(RowId::nonce).toList(), values);
  }
}
