package io.escrowmq.storage.commitlog;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.storage.commitlog.views.HoldRow;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The changes that are sequenced but not yet in the views. The sequencer decides the next batch
 * from this overlay first, and from the views for holds and rows that the overlay lacks. Confined
 * to the engine thread.
 */
final class PendingStateOverlay {

  /** The state of a hold id: held, decided, or neither. */
  record HoldState(Optional<HoldRow> row, Optional<HoldDecision> decision) {
    static final HoldState NOTHING = new HoldState(Optional.empty(), Optional.empty());
  }

  /** The state of a row; empty if the row is deleted. */
  record RowState(Optional<TableRow> row) {}

  record RowName(String table, Bytes key) {}

  private record Entry<V>(V value, long sequence) {}

  private record PendingChange(Object name, long sequence) {}

  private final Map<HoldId, Entry<HoldState>> holds = new HashMap<>();
  private final Map<RowName, Entry<RowState>> rows = new HashMap<>();
  private final ArrayDeque<PendingChange> changeOrder = new ArrayDeque<>();

  /** Returns the pending state of the hold id, or null if there is none. */
  @Nullable HoldState hold(HoldId id) {
    Entry<HoldState> entry = holds.get(id);
    return entry == null ? null : entry.value();
  }

  /** Returns the pending state of the row, or null if there is none. */
  @Nullable RowState row(String table, Bytes key) {
    Entry<RowState> entry = rows.get(new RowName(table, key));
    return entry == null ? null : entry.value();
  }

  void put(HoldId id, HoldState holdState, long sequence) {
    holds.put(id, new Entry<>(holdState, sequence));
    changeOrder.add(new PendingChange(id, sequence));
  }

  void put(String table, Bytes key, Optional<TableRow> row, long sequence) {
    RowName name = new RowName(table, key);
    rows.put(name, new Entry<>(new RowState(row), sequence));
    changeOrder.add(new PendingChange(name, sequence));
  }

  /** Removes the changes up to the sequence number, which the views now contain. */
  void removeUpTo(long sequence) {
    PendingChange oldest = changeOrder.peek();
    while (oldest != null && oldest.sequence() <= sequence) {
      changeOrder.remove();
      Map<?, ? extends Entry<?>> map = oldest.name() instanceof HoldId ? holds : rows;
      Entry<?> entry = map.get(oldest.name());
      if (entry != null && entry.sequence() <= sequence) {
        map.remove(oldest.name());
      }
      oldest = changeOrder.peek();
    }
  }
}
