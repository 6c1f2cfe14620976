package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;
import org.jspecify.annotations.Nullable;

/** The slots that a store has for the current key. */
record KeySlots(StateStore stateStore, KeyState state, ProcessingContext processingContext) {
  KeySlots(StateStore stateStore, ProcessingContext processingContext) {
    this(stateStore, processingContext.state(stateStore), processingContext);
  }

  void put(StateSlot stateSlot, byte @Nullable [] value) {
    processingContext.put(stateStore, state, stateSlot, value);
  }

  /** Removes a slot and returns its value. */
  byte[] remove(StateSlot stateSlot) {
    byte[] value = requireNonNull(state.get(stateSlot));
    put(stateSlot, null);
    return value;
  }

  long watermark() {
    return processingContext.watermark(stateStore);
  }

  /**
   * Returns the due time of a group's first slot, which is the slot's first number plus {@code
   * afterMs}, or {@link StateStore#NEVER} if the group is empty.
   */
  static long due(KeyState state, int group, long afterMs) {
    StateSlot first = state.first(group);
    return first == null ? StateStore.NEVER : first.first() + afterMs;
  }
}
