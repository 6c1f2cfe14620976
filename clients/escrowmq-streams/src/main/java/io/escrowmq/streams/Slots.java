package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Slot;
import io.escrowmq.streams.runtime.Store;
import io.escrowmq.streams.runtime.Work;
import org.jspecify.annotations.Nullable;

/**
 * The slots that a store has for the current key.
 */
record Slots(Store store, KeyState state, Work work) {
  Slots(Store store, Work work) {
    this(store, work.state(store), work);
  }

  void put(Slot slot, byte @Nullable [] value) {
    work.put(store, state, slot, value);
  }

  /**
   * Removes a slot and returns its value.
   */
  byte[] remove(Slot slot) {
    byte[] value = requireNonNull(state.get(slot));
    put(slot, null);
    return value;
  }

  long watermark() {
    return work.watermark(store);
  }

  /**
   * Returns the due time of a group's first slot: its first number plus {@code afterMs}.
   */
  static long due(KeyState state, int group, long afterMs) {
    Slot first = state.first(group);
    return first == null ? Store.NEVER : first.first() + afterMs;
  }
}
