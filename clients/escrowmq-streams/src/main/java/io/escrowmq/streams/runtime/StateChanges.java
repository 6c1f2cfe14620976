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
 * The state changes of a batch. The cache holds the new values immediately; this class keeps the old values, so that a failed event or the whole batch can be rolled back. Not thread-safe.
 */
final class StateChanges {
  /**
   * The maximum heap size of all slots of one key.
   */
  private static final int MOST_KEY_BYTES = 16 << 20;

  private static final byte[] EMPTY = {};

  private final long cycle;

  private final List<Changed> inOrder = new ArrayList<>();
  private final List<Undo> ofEvent = new ArrayList<>();
  private int rows;
  private long bytes;
  private int eventRows;
  private long eventBytes;

  /**
   * A changed key, and its state before the batch.
   */
  static final class Changed {
    private final StorePart part;
    private final KeyState state;
    private final long dueMs;
    private final Map<Slot, Optional<byte[]>> values = new HashMap<>(2);

    /**
     * A slot known to be among the values. Most events change the same slot as the previous event.
     */
    private @Nullable Slot last;

    /**
     * The key's last table row that the batch has sent to a topic.
     */
    Outputs.@Nullable Entry sent;

    private Changed(StorePart part, KeyState state) {
      this.part = part;
      this.state = state;
      this.dueMs = state.dueMs;
    }

    /** See {@link KeyState#lookAtChanges}. */
    int look() {
      return (last == null ? 0 : last.group()) + (sent == null ? 0 : sent.look());
    }
  }

  @SuppressWarnings("ArrayRecordComponent")
  private record Undo(Changed key, Slot slot, byte @Nullable [] before, boolean first) {}

  StateChanges(long cycle) {
    this.cycle = cycle;
  }

  /**
   * Returns an upper bound on the number of rows that the batch writes.
   */
  int rows() {
    return rows;
  }

  long bytes() {
    return bytes;
  }

  /**
   * Returns an upper bound on the number of rows that the current event would write on its own.
   */
  int eventRows() {
    return eventRows;
  }

  long eventBytes() {
    return eventBytes;
  }

  void set(StorePart part, KeyState state, Slot slot, byte @Nullable [] value) {
    if (value != null && value.length > StreamLimits.VALUE_BYTES) {
      throw new IllegalStateException(
          "a value in %s has %s bytes, and the limit is %s"
              .formatted(part.store.name(), value.length, StreamLimits.VALUE_BYTES));
    }
    Changed key = state.changed;
    if (key == null) {
      key = new Changed(part, state);
      state.changed = key;
      inOrder.add(key);
      state.changedIn = cycle;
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
    ofEvent.add(new Undo(key, slot, change(key, slot, value), first));
    eventRows++;
    eventBytes += rowBytes(key, value);
    if (value != null && state.sizeBytes() > MOST_KEY_BYTES) {
      throw new IllegalStateException(
          "one key in " + part.store.name() + " would take more than 16 MiB");
    }
  }

  private byte @Nullable [] change(Changed key, Slot slot, byte @Nullable [] value) {
    int timers = timerRows(key);
    byte[] before = key.part.set(key.state, slot, value);
    count(key, null, timerRows(key) - timers);
    bytes += length(value) - length(before);
    return before;
  }

  private void count(Changed key, byte @Nullable [] value, int more) {
    rows += more;
    bytes += (long) more * rowBytes(key, value);
  }

  private static int rowBytes(Changed key, byte @Nullable [] value) {
    return key.part.store.name().length()
        + key.state.key.bytes().length
        + Slot.BYTES
        + 4
        + length(value);
  }

  private static int length(byte @Nullable [] value) {
    return value == null ? 0 : value.length;
  }

  private static int timerRows(Changed key) {
    long now = key.state.dueMs;
    return now == key.dueMs ? 0 : (now == Store.NEVER ? 0 : 1) + (key.dueMs == Store.NEVER ? 0 : 1);
  }

  /**
   * Keeps the current event's changes.
   */
  void keepEvent() {
    ofEvent.clear();
    eventRows = 0;
    eventBytes = 0;
  }

  void undoEvent() {
    for (int i = ofEvent.size() - 1; i >= 0; i--) {
      Undo undo = ofEvent.get(i);
      change(undo.key(), undo.slot(), undo.before());
      if (undo.first()) {
        undo.key().values.remove(undo.slot());
        undo.key().last = null;
        count(undo.key(), undo.before(), -1);
      }
    }
    keepEvent();
  }

  void undoCycle() {
    for (Changed key : inOrder) {
      key.state.changed = null;
      key.values.forEach((slot, before) -> key.part.set(key.state, slot, before.orElse(null)));
    }
  }

  /**
   * Ends the batch and returns the row changes for its commit.
   */
  Map<Task, List<Commit.Change>> byTask() {
    Map<Task, List<Commit.Change>> all = new HashMap<>();
    for (Changed key : inOrder) {
      key.state.changed = null;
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
      Changed key, Slot slot, byte @Nullable [] before, List<Commit.Change> to) {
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

  private static void addTimer(Changed key, long dueMs, boolean deletes, List<Commit.Change> to) {
    if (dueMs != Store.NEVER) {
      byte[] row =
          key.part.store.timerRow(key.part.partition(), new Timers.Timer(dueMs, key.state.key));
      to.add(new Commit.Change(row, deletes, EMPTY, deletes ? 0 : Commit.Change.ABSENT));
    }
  }
}
