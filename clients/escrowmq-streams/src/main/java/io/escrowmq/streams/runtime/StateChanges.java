package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.StreamLimits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state changes of a batch. The cache holds the new values immediately; this class keeps the
 * old values, so that a failed event or the whole batch can be rolled back. Not thread-safe.
 */
final class StateChanges {
  /** The maximum heap size of all slots of one key. */
  private static final int MAX_KEY_STATE_BYTES = 16 << 20;

  private static final byte[] EMPTY = {};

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
    private final Map<StateSlot, Optional<byte[]>> values = new HashMap<>(2);

    /**
     * A slot known to be among the values. Most events change the same slot as the previous event.
     */
    private @Nullable StateSlot last;

    /** The key's last table row that the batch has sent to a topic. */
    OutputBuffer.@Nullable Entry sent;

    private ChangedKey(StorePartition part, KeyState state) {
      this.part = part;
      this.state = state;
      this.dueMs = state.dueMs;
    }

    /** See {@link KeyState#prefetchChanges}. */
    int prefetch() {
      return (last == null ? 0 : last.group()) + (sent == null ? 0 : sent.prefetch());
    }
  }

  @SuppressWarnings("ArrayRecordComponent")
  private record Undo(ChangedKey key, StateSlot slot, byte @Nullable [] before, boolean first) {}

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
    boolean first = false;
    if (!slot.equals(key.last)) {
      first = !key.values.containsKey(slot);
      key.last = slot;
    }
    if (first) {
      key.values.put(slot, Optional.ofNullable(state.get(slot)));
      count(key, state.get(slot), 1);
    }
    undoLog.add(new Undo(key, slot, change(key, slot, value), first));
    eventRows++;
    eventBytes += rowBytes(key, value);
    if (value != null && state.sizeBytes() > MAX_KEY_STATE_BYTES) {
      throw new IllegalStateException(
          "one key in " + part.store.name() + " would take more than 16 MiB");
    }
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
        + key.state.key.bytes().length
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
      if (undo.first()) {
        undo.key().values.remove(undo.slot());
        undo.key().last = null;
        count(undo.key(), undo.before(), -1);
      }
    }
    keepEvent();
  }

  void undoBatch() {
    for (ChangedKey key : inOrder) {
      key.state.changedKey = null;
      key.values.forEach((slot, before) -> key.part.set(key.state, slot, before.orElse(null)));
    }
  }

  /** Ends the batch and returns the row changes for its commit. */
  Map<ActiveTask, List<Commit.Change>> byTask() {
    Map<ActiveTask, List<Commit.Change>> all = new HashMap<>();
    for (ChangedKey key : inOrder) {
      key.state.changedKey = null;
      List<Commit.Change> changes = all.computeIfAbsent(key.part.task, task -> new ArrayList<>());
      key.values.forEach((slot, before) -> addValue(key, slot, before.orElse(null), changes));
      if (key.dueMs != key.state.dueMs) {
        addTimer(key, key.dueMs, true, changes);
        addTimer(key, key.state.dueMs, false, changes);
      }
    }
    // Stores write rows faster in key order.
    all.values()
        .forEach(it -> it.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key())));
    return all;
  }

  private static void addValue(
      ChangedKey key, StateSlot slot, byte @Nullable [] before, List<Commit.Change> to) {
    byte[] now = key.state.get(slot);
    if (!Arrays.equals(before, now)) {
      byte[] row = key.part.store.row(key.part.partition(), key.state.key, slot);
      to.add(
          new Commit.Change(
              row,
              now == null,
              now == null ? EMPTY : now,
              before == null ? Commit.Change.ABSENT : before.length));
    }
  }

  private static void addTimer(
      ChangedKey key, long dueMs, boolean deletes, List<Commit.Change> to) {
    if (dueMs != StateStore.NEVER) {
      byte[] row =
          key.part.store.timerRow(key.part.partition(), new TimerCache.Timer(dueMs, key.state.key));
      to.add(new Commit.Change(row, deletes, EMPTY, deletes ? 0 : Commit.Change.ABSENT));
    }
  }
}
