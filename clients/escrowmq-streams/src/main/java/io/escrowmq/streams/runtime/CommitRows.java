package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects the state rows of one commit, and tracks the commit's remaining capacity. Not
 * thread-safe.
 */
final class CommitRows {
  private static final byte[] EMPTY = {};

  final long batchNumber;
  private final Map<ActiveTask, List<Commit.Change>> byTask = new HashMap<>();
  private long rowsLeft;
  private long bytesLeft;

  CommitRows(long batchNumber, long maxRows, long maxBytes) {
    this.batchNumber = batchNumber;
    this.rowsLeft = maxRows;
    this.bytesLeft = maxBytes;
  }

  static Commit.Change insertion(byte[] row, byte[] value) {
    return new Commit.Change(row, false, value, Commit.Change.ABSENT);
  }

  static Commit.Change deletion(byte[] row, int bytesBefore) {
    return new Commit.Change(row, true, EMPTY, bytesBefore);
  }

  /**
   * Returns the changes that store a key as separate rows: one for each of its values, and one for
   * its timer. Used when a key is moved out of the {@link StateChangelog}; such a key has no rows
   * yet, so all changes are insertions.
   */
  static List<Commit.Change> rowsOf(StorePartition part, KeyState state) {
    List<Commit.Change> rows = new ArrayList<>();
    state
        .between(StateSlot.MIN, StateSlot.MAX)
        .forEach((slot, value) ->
            rows.add(insertion(part.store.row(part.partition(), state.key, slot), value)));
    if (state.dueMs != StateStore.NEVER) {
      rows.add(insertion(timerRow(part, state, state.dueMs), EMPTY));
    }
    return rows;
  }

  private static byte[] timerRow(StorePartition part, KeyState state, long dueMs) {
    return part.store.timerRow(part.partition(), new TimerCache.Timer(dueMs, state.key));
  }

  /**
   * Adds a change that writes or deletes the row of one of a key's values, unless the new value
   * equals the stored value.
   */
  void updateSlot(StorePartition part, KeyState state, StateSlot slot, byte @Nullable [] stored) {
    byte[] value = state.get(slot);
    if (!Arrays.equals(stored, value)) {
      byte[] row = part.store.row(part.partition(), state.key, slot);
      int bytesBefore = stored == null ? Commit.Change.ABSENT : stored.length;
      add(
          part,
          value == null
              ? deletion(row, bytesBefore)
              : new Commit.Change(row, false, value, bytesBefore));
    }
  }

  /** Replaces the row of a key's timer, if the due time differs from the stored time. */
  void updateTimer(StorePartition part, KeyState state, long storedMs) {
    if (storedMs != state.dueMs && storedMs != StateStore.NEVER) {
      add(part, deletion(timerRow(part, state, storedMs), 0));
    }
    if (storedMs != state.dueMs && state.dueMs != StateStore.NEVER) {
      add(part, insertion(timerRow(part, state, state.dueMs), EMPTY));
    }
  }

  void add(StorePartition part, Commit.Change change) {
    byTask.computeIfAbsent(part.task, task -> new ArrayList<>()).add(change);
    rowsLeft--;
    bytesLeft -= sizeOf(change);
  }

  void addAll(StorePartition part, List<Commit.Change> changes) {
    changes.forEach(change -> add(part, change));
  }

  boolean includes(ActiveTask task) {
    return byTask.containsKey(task);
  }

  boolean hasRoomFor(List<Commit.Change> changes) {
    return hasRoomFor(changes.size(), changes.stream().mapToLong(CommitRows::sizeOf).sum());
  }

  boolean hasRoomFor(int rows, long bytes) {
    return rows <= rowsLeft && bytes <= bytesLeft;
  }

  private static int sizeOf(Commit.Change change) {
    return change.key().length + change.value().length;
  }

  /** Returns a task's changes sorted by key, because storage engines write sorted rows faster. */
  List<Commit.Change> of(ActiveTask task) {
    List<Commit.Change> changes = byTask.getOrDefault(task, new ArrayList<>());
    changes.sort((one, other) -> Arrays.compareUnsigned(one.key(), other.key()));
    return changes;
  }
}
