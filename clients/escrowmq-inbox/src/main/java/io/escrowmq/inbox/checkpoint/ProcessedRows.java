package io.escrowmq.inbox.checkpoint;

import io.escrowmq.inbox.Fence;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Dialect;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.StoredKeys;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** The rows that show whether a database still has the transactions of a consumer. */
public enum ProcessedRows {
  /** The rows of {@code escrow_inbox}, by message key. */
  INBOX,
  /** The rows of {@code escrow_step}, by {@link #stepKey}. */
  STEPS;

  private static final int MAX_KEYS_PER_QUERY = 512;

  /** Returns the key of a transaction that has left a saga step in a state. */
  public static String stepKey(String stepId, Fence.State state) {
    return rank(state) + stepId;
  }

  /** Every transition leads to a higher rank. */
  private static int rank(Fence.State state) {
    return switch (state) {
      case NEW -> 0;
      case BEGUN -> 1;
      case PENDING -> 2;
      case DONE, ABORTED, DECLINED -> 3;
      case CONFIRMED, CLOSED -> 4;
    };
  }

  boolean containsAll(Sql sql, TableSchema schema, String group, List<String> keys)
      throws SQLException {
    for (List<String> part : Sql.parts(List.copyOf(new HashSet<>(keys)), MAX_KEYS_PER_QUERY)) {
      boolean found =
          this == INBOX
              ? countInInbox(sql, schema.qualify(ApplicationTable.INBOX), group, part)
                  == part.size()
              : containsSteps(sql, schema.qualify(ApplicationTable.STEP), part);
      if (!found) {
        return false;
      }
    }
    return true;
  }

  private static int countInInbox(Sql sql, String table, String group, List<String> keys)
      throws SQLException {
    Dialect dialect = Dialect.of(sql.connection());
    if (dialect == Dialect.POSTGRESQL) {
      // The subquery makes one lookup for each key, even if the statistics do not know the group.
      String query =
          "select count((select 1 from "
              + table
              + " where consumer_group = ? and message_key = k and %s = ? and %s = k))"
                  .formatted(dialect.exact("consumer_group"), dialect.exact("message_key"))
              + " from unnest(?::text[]) k";
      return sql.query(
              query,
              row -> row.getInt(1),
              group,
              group,
              sql.connection().createArrayOf("text", keys.toArray()))
          .get(0);
    }
    String query =
        "select consumer_group, message_key from %s where consumer_group = ? and message_key in (%s)"
            .formatted(dialect.byId(table), Sql.repeat("?", keys));
    Set<String> stored =
        new HashSet<>(
            sql.query(
                query,
                row -> StoredKeys.has(row, 1, group) ? StoredKeys.read(row, 2) : "",
                Stream.concat(Stream.of(group), keys.stream()).toArray()));
    return (int) keys.stream().filter(key -> StoredKeys.contains(stored, key)).count();
  }

  private static boolean containsSteps(Sql sql, String table, List<String> keys)
      throws SQLException {
    Map<String, String> stored = new HashMap<>();
    sql.query(
            "select step_id, state from "
                + table
                + " where step_id in ("
                + Sql.repeat("?", keys)
                + ")",
            row -> stepKey(row.getString(1), Fence.State.valueOf(row.getString(2))),
            keys.stream().map(key -> key.substring(1)).toArray())
        .forEach(key -> stored.put(key.substring(1), key));
    return keys.stream()
        .allMatch(key -> stored.getOrDefault(key.substring(1), "").compareTo(key) >= 0);
  }

  /**
   * Returns the time of the group's newest row, or 0. All steps of a database count as one group.
   */
  long lastProcessedMs(Sql sql, TableSchema schema, String group) throws SQLException {
    if (this == INBOX && Dialect.of(sql.connection()) == Dialect.MYSQL) {
      // For a maximum, MySQL would read all rows of the group through the primary key.
      String newest =
          "select processed_at_ms from "
              + schema.qualify(ApplicationTable.INBOX)
              + " ignore index (primary) where consumer_group = ? order by processed_at_ms desc limit 1";
      return sql.query(newest, row -> row.getLong(1), group).stream().findFirst().orElse(0L);
    }
    String query =
        "select max(processed_at_ms) from "
            + (this == INBOX
                ? schema.qualify(ApplicationTable.INBOX) + " where consumer_group = ?"
                : schema.qualify(ApplicationTable.STEP) + " where processed_at_ms < ?");
    return sql.query(query, row -> row.getLong(1), this == INBOX ? group : Long.MAX_VALUE).get(0);
  }
}
