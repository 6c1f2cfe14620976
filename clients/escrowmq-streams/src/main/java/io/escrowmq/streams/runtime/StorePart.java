package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadState;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What is in memory of one store in one partition. Only the task's owner writes its rows, so what
 * is here is right. For one thread.
 */
final class StorePart {
  final Store store;
  final Task task;
  final Timers timers;

  /** The oldest first. */
  private final Map<Key, KeyState> keys = new LinkedHashMap<>();

  /** True while a key that is not here has no row either. */
  private boolean complete;

  private long sizeBytes;

  StorePart(Store store, Task task, boolean empty) {
    this.store = store;
    this.task = task;
    this.complete = empty;
    this.timers = new Timers(empty || !store.hasSlots());
  }

  int partition() {
    return task.name().number();
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /** True if the broker has to be asked before the key is used. */
  boolean lacks(Key key) {
    return !complete && !keys.containsKey(key);
  }

  /** Null if it is not in memory. */
  @Nullable KeyState find(Key key) {
    return keys.get(key);
  }

  KeyState state(Key key) {
    KeyState state = keys.get(key);
    if (state != null) {
      state.used = true;
      return state;
    }
    if (!complete) {
      throw new IllegalStateException("the state of a key in " + store.name() + " was not read");
    }
    return add(key, List.of());
  }

  /** All rows of a key. */
  KeyState add(Key key, List<ReadState.Row> rows) {
    KeyState state = new KeyState(store, key);
    rows.forEach(row -> state.set(store.slotOf(row.key()), row.value()));
    state.dueMs = store.due(state);
    keys.put(key, state);
    sizeBytes += state.sizeBytes();
    return state;
  }

  /** Changes a value and with it the timer; tells what was there. */
  byte @Nullable [] set(KeyState state, Slot slot, byte @Nullable [] value) {
    sizeBytes -= state.sizeBytes();
    byte[] before = state.set(slot, value);
    sizeBytes += state.sizeBytes();
    long dueMs = store.due(state);
    if (dueMs != state.dueMs) {
      timers.move(state.key, state.dueMs, dueMs);
      state.dueMs = dueMs;
    }
    return before;
  }

  /** Forgets keys that were not used for long, as far as their changes are committed. */
  void shrinkTo(long wantedBytes, long committedCycle) {
    forgetUnused(wantedBytes, committedCycle);
    // Those that were in use have had their second chance.
    forgetUnused(wantedBytes, committedCycle);
  }

  private void forgetUnused(long wantedBytes, long committedCycle) {
    List<KeyState> spared = new ArrayList<>();
    Iterator<KeyState> oldest = keys.values().iterator();
    while (sizeBytes > wantedBytes && oldest.hasNext()) {
      KeyState state = oldest.next();
      oldest.remove();
      if (state.used || state.changedIn > committedCycle) {
        state.used = false;
        spared.add(state);
      } else {
        sizeBytes -= state.sizeBytes();
        complete = false;
      }
    }
    spared.forEach(state -> keys.put(state.key, state));
  }
}
