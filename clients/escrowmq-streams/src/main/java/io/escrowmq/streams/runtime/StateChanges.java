package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.StreamLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The state changes of a batch. The cache holds the new values immediately; this class keeps the
 * old values, so that a failed event or the whole batch can be rolled back. Not thread-safe.
 */
final class StateChanges {
  /** The maximum heap size of all slots of one key. */
  private static final int MAX_KEY_STATE_BYTES = 16 << 20;

  /**
   * The maximum number of rows that are written when a key becomes too large for the changelog: one
   * for each value, one for the timer, and one for the changelog's tombstone.
   */
  private static final int MOVED_KEY_ROWS = PackedSlots.MAX_SLOTS + 2;

  private final long batchNumber;

  private final List<ChangedKey> inOrder = new ArrayList<>();
  private final List<Undo> undoLog = new ArrayList<>();
  private int rows;
  private long bytes;
  private int eventRows;
  private long eventBytes;

  /** A changed key, and its state before the batch. */
  static final class ChangedKey {
    private final StorePartition part;
    private final KeyState state;
    private final long dueMs;
    private final boolean wasEmpty;

    /**
     * The first slot that the batch changed; {@link #firstValue} is its value before the batch. It
     * is kept outside {@link #otherValues} because most batches change only one slot of a key.
     */
    private @Nullable StateSlot first;

    private byte @Nullable [] firstValue;
    private @Nullable Map<StateSlot, Optional<byte[]>> otherValues;

    /**
     * True if the key has become too large for the changelog, and the batch has already reserved
     * commit capacity for writing it as separate rows.
     */
    private boolean rowsReserved;

    /**
     * The buffered output message with the key's latest table row. A further update of that row in
     * the same batch overwrites the message.
     */
    OutputBuffer.@Nullable Entry sent;

    private ChangedKey(StorePartition part, KeyState state) {
      this.part = part;
      this.state = state;
      this.dueMs = state.dueMs;
      this.wasEmpty = state.isEmpty();
    }

    /**
     * Saves the value that a slot had before the batch. Returns false, and saves nothing, if the
     * batch has already changed the slot.
     */
    private boolean save(StateSlot slot, byte @Nullable [] before) {
      if (first == null) {
        first = slot;
        firstValue = before;
        return true;
      }
      if (slot.equals(first)) {
        return false;
      }
      if (otherValues == null) {
        otherValues = new HashMap<>(4);
      }
      return otherValues.putIfAbsent(slot, Optional.ofNullable(before)) == null;
    }

    /** Reverts the last successful {@link #save}. */
    private void forget(StateSlot slot) {
      if (otherValues == null || otherValues.remove(slot) == null) {
        first = null;
      }
    }

    private boolean needsRowsReserved() {
      return state.segment != null && !state.isPackable() && !rowsReserved;
    }

    private void forEachSaved(BiConsumer<StateSlot, Optional<byte[]>> action) {
      if (first != null) {
        action.accept(first, Optional.ofNullable(firstValue));
      }
      if (otherValues != null) {
        otherValues.forEach(action);
      }
    }

    private void write(CommitRows rows) {
      boolean logged = state.segment != null;
      if (!state.isEmpty()
          && state.isPackable()
          && (logged || (wasEmpty && part.changelog.acceptsKeys()))) {
        part.changelog.put(state, rows);
      } else if (logged) {
        part.changelog.remove(state, rows);
      } else {
        forEachSaved((slot, before) -> rows.updateSlot(part, state, slot, before.orElse(null)));
        rows.updateTimer(part, state, dueMs);
      }
      if (state.isEmpty()) {
        part.onEmptied(state);
      }
    }

    /**
     * Loads this record's objects into the CPU cache; see {@link KeyState#prefetchChanges}. The
     * result has no meaning.
     */
    int prefetch() {
      return (first == null ? 0 : first.group()) + (sent == null ? 0 : sent.prefetch());
    }
  }

  @SuppressWarnings("ArrayRecordComponent")
  private record Undo(
      ChangedKey key,
      StateSlot slot,
      byte @Nullable [] before,
      boolean first,
      int reservedRows,
      int reservedBytes) {}

  StateChanges(long batchNumber) {
    this.batchNumber = batchNumber;
  }

  /** Returns an upper bound on the number of rows that the batch writes. */
  int rows() {
    return rows;
  }

  long bytes() {
    return bytes;
  }

  /** Returns an upper bound on the number of rows that the current event would write on its own. */
  int eventRows() {
    return eventRows;
  }

  long eventBytes() {
    return eventBytes;
  }

  void set(StorePartition part, KeyState state, StateSlot slot, byte @Nullable [] value) {
    if (value != null && value.length > StreamLimits.VALUE_BYTES) {
      throw new IllegalStateException(
          "a value in %s has %s bytes, and the limit is %s"
              .formatted(part.store.name(), value.length, StreamLimits.VALUE_BYTES));
    }
    ChangedKey key = state.changedKey;
    if (key == null) {
      key = new ChangedKey(part, state);
      state.changedKey = key;
      inOrder.add(key);
      state.changedIn = batchNumber;
    }
    int recordBytes = changelogRecordBytes(key);
    byte[] before = change(key, slot, value);
    boolean first = key.save(slot, before);
    if (first) {
      count(key, before, 1);
    }
    int movedRows = key.needsRowsReserved() ? MOVED_KEY_ROWS : 0;
    key.rowsReserved |= movedRows > 0;
    Undo undo =
        new Undo(
            key, slot, before, first, movedRows, recordBytes + movedRows * rowBytes(key, null));
    undoLog.add(undo);
    reserve(undo.reservedRows(), undo.reservedBytes());
    eventRows++;
    eventBytes += rowBytes(key, value);
    if (value != null && state.sizeBytes() > MAX_KEY_STATE_BYTES) {
      throw new IllegalStateException(
          "one key in " + part.store.name() + " would take more than 16 MiB");
    }
  }

  /**
   * Returns the size of the key's changelog record if the batch has not changed the key yet, and
   * otherwise 0, so that the record is counted once.
   */
  private static int changelogRecordBytes(ChangedKey key) {
    return key.first == null && key.part.store.hasChangelog()
        ? rowBytes(key, null) + Math.min(key.state.packedLength(), PackedSlots.MAX_BYTES)
        : 0;
  }

  /**
   * Reserves commit capacity for the rows and bytes that the changelog may write, in addition to
   * the rows of the changed slots.
   */
  private void reserve(int moreRows, int moreBytes) {
    rows += moreRows;
    eventRows += moreRows;
    bytes += moreBytes;
    eventBytes += moreBytes;
  }

  private byte @Nullable [] change(ChangedKey key, StateSlot slot, byte @Nullable [] value) {
    int timers = timerRows(key);
    byte[] before = key.part.set(key.state, slot, value);
    count(key, null, timerRows(key) - timers);
    bytes += length(value) - length(before);
    return before;
  }

  private void count(ChangedKey key, byte @Nullable [] value, int more) {
    rows += more;
    bytes += (long) more * rowBytes(key, value);
  }

  private static int rowBytes(ChangedKey key, byte @Nullable [] value) {
    return key.part.store.name().length()
        + key.state.key.length()
        + StateSlot.BYTES
        + 4
        + length(value);
  }

  private static int length(byte @Nullable [] value) {
    return value == null ? 0 : value.length;
  }

  private static int timerRows(ChangedKey key) {
    long now = key.state.dueMs;
    return now == key.dueMs
        ? 0
        : (now == StateStore.NEVER ? 0 : 1) + (key.dueMs == StateStore.NEVER ? 0 : 1);
  }

  /** Keeps the current event's changes. */
  void keepEvent() {
    undoLog.clear();
    eventRows = 0;
    eventBytes = 0;
  }

  void undoEvent() {
    for (int i = undoLog.size() - 1; i >= 0; i--) {
      Undo undo = undoLog.get(i);
      change(undo.key(), undo.slot(), undo.before());
      reserve(-undo.reservedRows(), -undo.reservedBytes());
      undo.key().rowsReserved &= undo.reservedRows() == 0;
      if (undo.first()) {
        undo.key().forget(undo.slot());
        count(undo.key(), undo.before(), -1);
      }
    }
    keepEvent();
  }

  void undoBatch() {
    for (ChangedKey key : inOrder) {
      key.state.changedKey = null;
      key.forEachSaved((slot, before) -> key.part.set(key.state, slot, before.orElse(null)));
    }
  }

  /** Ends the batch, and adds its changes to a commit. */
  void writeTo(CommitRows commitRows) {
    for (ChangedKey key : inOrder) {
      key.state.changedKey = null;
      if (key.first != null) {
        key.write(commitRows);
      }
    }
  }
}
