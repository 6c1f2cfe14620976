package io.escrowmq.streams.internal;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the values that a store has for the key of the current event or timer. Each
 * value is identified by a {@link StateSlot}.
 */
public record KeySlots(StateStore store, KeyState state, ProcessingContext context) {
  public KeySlots(StateStore store, ProcessingContext context) {
    this(store, context.state(store), context);
  }

  public void put(StateSlot slot, byte @Nullable [] value) {
    context.put(store, state, slot, value);
  }

  /**
   * Stores a value in a new slot of the group. The slot's numbers are the current event time and a
   * counter, so that values of the same millisecond keep their order.
   */
  public StateSlot append(int group, byte[] value) {
    long timeMs = context.timeMs();
    StateSlot last = state.floor(StateSlot.after(group, timeMs));
    StateSlot slot =
        new StateSlot(
            group, timeMs, last == null || last.first() != timeMs ? 0 : last.second() + 1);
    put(slot, value);
    return slot;
  }

  /** Removes a slot and returns its value. */
  public byte[] remove(StateSlot slot) {
    byte[] value = requireNonNull(state.get(slot));
    put(slot, null);
    return value;
  }

  public long watermark() {
    return context.watermark(store);
  }

  /**
   * Returns the due time of a group's first slot, which is the slot's first number plus {@code
   * afterMs}, or {@link StateStore#NEVER} if the group is empty.
   */
  public static long due(KeyState state, int group, long afterMs) {
    StateSlot first = state.first(group);
    return first == null ? StateStore.NEVER : first.first() + afterMs;
  }
}
