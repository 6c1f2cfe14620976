package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageException;
import java.util.List;
import java.util.stream.Gatherers;
import org.apache.ignite.table.Tuple;
import org.apache.ignite.tx.Transaction;
import org.jspecify.annotations.Nullable;

/**
 * Writes the rows of a committed group, except that of {@code mq_store}. Each step is idempotent.
 *
 * <p>No row may depend on a single explicit transaction: a restarted node of Ignite 3.1 discards
 * the committed rows of the transaction that was open during its last checkpoint, unless they were
 * written again (IGNITE-25665). Auto-commit requests are not affected, but cannot be fenced, so
 * they are used only where a late request is harmless.
 */
final class RowSender {

  /** Keeps an auto-commit request far below the capacity of Ignite's lock table. */
  private static final int REQUEST_ROWS = 1_000;

  private final IgniteConnection connection;
  private final RowChanges changes;
  private final long timeoutMs;

  RowSender(IgniteConnection connection, RowChanges changes, long timeoutMs) {
    this.connection = connection;
    this.changes = changes;
    this.timeoutMs = timeoutMs;
  }

  /**
   * Writes messages, bodies and keys with auto-commit. Only a replay overwrites rows, because
   * another server reuses the offsets if Ignite loses the group while this server pauses.
   */
  void insertWriteOnceRows(boolean replay) {
    for (IgniteTable table :
        changes.upserts().keySet().stream().filter(IgniteTable::isWriteOnce).toList()) {
      for (List<Tuple> rows : requests(changes.upserts().getOrDefault(table, List.of()))) {
        if (replay) {
          upsert(null, table, rows);
        } else if (!IgniteFailures.await(
                timeoutMs, () -> connection.view(table).insertAllAsync(null, rows))
            .isEmpty()) {
          throw StorageException.retriable(
              table + " already has rows of a new group",
              "No action is needed: the group is replayed.");
        }
      }
    }
  }

  boolean hasMutableRows() {
    return changes.upserts().keySet().stream().anyMatch(RowSender::isMutable);
  }

  boolean hasDeletions() {
    return !changes.deletes().isEmpty();
  }

  /** Must run in two transactions. A node that discards one of the writes keeps the other. */
  void upsertMutableRows(Transaction transaction) {
    changes
        .upserts()
        .forEach((table, rows) -> {
          if (isMutable(table)) {
            upsert(transaction, table, rows);
          }
        });
  }

  void upsertTombstones(Transaction transaction) {
    changes
        .deletes()
        .forEach((table, keys) -> {
          if (TombstoneRows.areUsedIn(table)) {
            upsert(transaction, table, tombstones(table, keys));
          }
        });
  }

  /** Deletes tombstones, and rows whose keys are never used again, with auto-commit. */
  void deleteRows() {
    changes
        .deletes()
        .reversed()
        .forEach((table, all) -> {
          for (List<Tuple> keys : requests(all)) {
            var _ =
                IgniteFailures.await(
                    timeoutMs,
                    () ->
                        TombstoneRows.areUsedIn(table)
                            ? connection
                                .view(table)
                                .deleteAllExactAsync(null, tombstones(table, keys))
                            : connection.view(table).deleteAllAsync(null, keys));
          }
        });
  }

  private void upsert(@Nullable Transaction transaction, IgniteTable table, List<Tuple> rows) {
    IgniteFailures.await(timeoutMs, () -> connection.view(table).upsertAllAsync(transaction, rows));
  }

  private static boolean isMutable(IgniteTable table) {
    return !table.isWriteOnce() && table != IgniteTable.MQ_STORE;
  }

  private static List<Tuple> tombstones(IgniteTable table, List<Tuple> keys) {
    return keys.stream().map(key -> TombstoneRows.forKey(table, key)).toList();
  }

  private static List<List<Tuple>> requests(List<Tuple> rows) {
    return rows.stream().gather(Gatherers.windowFixed(REQUEST_ROWS)).toList();
  }
}
