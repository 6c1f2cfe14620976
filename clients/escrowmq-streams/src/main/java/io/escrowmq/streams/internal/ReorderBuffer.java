package io.escrowmq.streams.internal;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.CompiledTopology;
import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.StateSlot;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code inOrder}: buffers the events of a key in the processor's store, and releases
 * them together with the key's timers in event-time order. This object has no state of its own.
 *
 * @param ties the order of serialized events with the same time, or null for arrival order
 */
public record ReorderBuffer(long graceMs, @Nullable Comparator<byte[]> ties) {

  /** The slot group of a processor's timers. */
  public static final int TIMERS = 1;

  private static final int EVENTS = 2;

  /** Buffers the current event. Returns false if the event is late. */
  public boolean add(KeySlots key, byte[] event) {
    if (key.context().timeMs() + graceMs < key.watermark()) {
      return false;
    }
    key.append(EVENTS, event);
    return true;
  }

  /**
   * Returns the watermark at which the key's earliest buffered event or timer is released. From
   * that watermark on, any earlier event would be late.
   */
  public long dueMs(KeyState state) {
    return Math.min(
        KeySlots.due(state, EVENTS, graceMs + 1), KeySlots.due(state, TIMERS, graceMs + 1));
  }

  /**
   * Returns the slot of the earliest buffered event or timer. Within a millisecond, events precede
   * the timer, and are sorted by {@code ties} or else by arrival.
   */
  public StateSlot next(KeyState state) {
    StateSlot first = nextByArrival(state);
    if (ties == null
        || first.group() == TIMERS
        || first.equals(state.floor(StateSlot.after(EVENTS, first.first())))) {
      return first;
    }
    return Collections.min(
            state.between(first, StateSlot.after(EVENTS, first.first())).entrySet(),
            Map.Entry.<StateSlot, byte[]>comparingByValue(ties)
                .thenComparing(Map.Entry.comparingByKey()))
        .getKey();
  }

  private static StateSlot nextByArrival(KeyState state) {
    return requireNonNull(
        state.first(
            KeySlots.due(state, EVENTS, 0) <= KeySlots.due(state, TIMERS, 0) ? EVENTS : TIMERS));
  }

  /** Returns the slot to discard after the next event or timer has failed. */
  public StateSlot failed(KeyState state) {
    try {
      return next(state);
    } catch (RuntimeException comparatorFailure) {
      // The tie comparator has thrown, and that failure has already been reported. Fall back to
      // arrival order, so that the task can continue.
      return nextByArrival(state);
    }
  }

  /** Returns the event in the {@link #failed} slot, or empty if the slot is a timer. */
  public Optional<CompiledTopology.BufferedEvent> failedEvent(KeyState state) {
    return Optional.of(failed(state))
        .filter(slot -> slot.group() == EVENTS)
        .map(slot ->
            new CompiledTopology.BufferedEvent(slot.first(), requireNonNull(state.get(slot))));
  }
}
