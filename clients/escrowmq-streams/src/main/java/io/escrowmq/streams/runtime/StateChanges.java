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
 * What a cycle has changed of state. Memory has the new values at once; this knows the old ones, so
 * that an event that fails, or the whole cycle, can be taken back. For one thread.
 */
final class StateChanges {
  /** All slots of one key, as the heap has them. */
  private static final int MOST_KEY_BYTES = 16 << 20;

  private static final byte[] EMPTY = {};

  private final long cycle;

  private final List<Changed> inOrder = new ArrayList<>();
  private final List<Undo> ofEvent = new ArrayList<>();
  private int rows;
  private long bytes;
  private int eventRows;
  private long eventBytes;

  /** A key, and how it was before the cycle. */
  static final class Changed {
    private final StorePart part;
    private final KeyState state;
    private final long dueMs;
    private final Map<Slot, Optional<byte[]>> values = new HashMap<>(2);

    /** One that is among the values: most events change the slot that the last one did. */
    private @Nullable Slot last;

    /** The last row of the key that the cycle has sent to a topic. */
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

  /** At most so many rows are written. */
  int rows() {
    return rows;
  }

  long bytes() {
    return bytes;
  }

  /** At most so many rows would the current event write if it were alone. */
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

  /** What the current event did stands. */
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

  /** Ends the cycle, and gives the rows for its commit. */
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
    // Stores take rows faster in their own order.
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
