package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Slot;
import io.escrowmq.streams.runtime.Store;
import io.escrowmq.streams.runtime.Work;
import org.jspecify.annotations.Nullable;

/** What a store has of the key in hand. */
record Slots(Store store, KeyState state, Work work) {
  Slots(Store store, Work work) {
    this(store, work.state(store), work);
  }

  void put(Slot slot, byte @Nullable [] value) {
    work.put(store, state, slot, value);
  }

  /** Tells what was there. */
  byte[] remove(Slot slot) {
    byte[] value = requireNonNull(state.get(slot));
    put(slot, null);
    return value;
  }

  long watermark() {
    return work.watermark(store);
  }

  /** When the first slot of a group is due, so long after its first number. */
  static long due(KeyState state, int group, long afterMs) {
    Slot first = state.first(group);
    return first == null ? Store.NEVER : first.first() + afterMs;
  }
}
