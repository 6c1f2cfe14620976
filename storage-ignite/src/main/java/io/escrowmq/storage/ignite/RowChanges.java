package io.escrowmq.storage.ignite;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.Transaction;

/**
 * The rows that one transaction writes and deletes; no key may be in both sets. Not thread-safe.
 */
final class RowChanges {

  private final String store;
  private final Map<IgniteTable, List<Tuple>> upserts = new EnumMap<>(IgniteTable.class);
  private final Map<IgniteTable, List<Tuple>> deletes = new EnumMap<>(IgniteTable.class);
  private int size;

  RowChanges(String store) {
    this.store = store;
  }

  /** Adds a row, whose other columns the caller sets. */
  Tuple upsert(IgniteTable table, Object... key) {
    return add(upserts, table, key);
  }

  void delete(IgniteTable table, Object... key) {
    var _ = add(deletes, table, key);
  }

  Set<IgniteTable> tables() {
    Set<IgniteTable> tables = new HashSet<>(upserts.keySet());
    tables.addAll(deletes.keySet());
    return tables;
  }

  int size() {
    return size;
  }

  /**
   * Sends one request at a time. If a request of Ignite 3.1 starts after another has failed the
   * transaction, the client leaks a lock, and the rollback blocks forever (source: {@code
   * ClientTransaction.enlistFuture}).
   */
  void send(IgniteConnection connection, Transaction transaction, long timeoutMs) {
    upserts.forEach((table, rows) ->
        IgniteFailures.await(
            timeoutMs, () -> connection.view(table).upsertAllAsync(transaction, rows)));
    deletes.forEach((table, keys) ->
        IgniteFailures.await(
            timeoutMs, () -> connection.view(table).deleteAllAsync(transaction, keys)));
  }

  private Tuple add(Map<IgniteTable, List<Tuple>> rows, IgniteTable table, Object[] key) {
    Tuple row = table.key(store, key);
    rows.computeIfAbsent(table, _ -> new ArrayList<>()).add(row);
    size++;
    return row;
  }
}
