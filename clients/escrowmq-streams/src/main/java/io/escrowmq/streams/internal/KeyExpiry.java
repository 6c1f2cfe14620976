package io.escrowmq.streams.internal;

import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;

/**
 * Tracks the event time at which each key of a table expires. The store has one empty value per
 * key. The first number of that value's {@link StateSlot} is the time of the key's timer, and the
 * second is the distance by which the expiry precedes that time.
 *
 * @param lifetimeMs the time from a key's latest event to its expiry
 * @param fromArrival whether the lifetime of an old event counts from the watermark, and its timer
 *     from its arrival, because the watermark may jump to the clock at any moment
 */
public record KeyExpiry(StateStore store, long lifetimeMs, boolean fromArrival) {
  private static final byte[] NOTHING = {};

  public KeyExpiry(String name, long lifetimeMs, boolean fromArrival) {
    this(StateStore.ofSlots(name, state -> KeySlots.due(state, 0, 0)), lifetimeMs, fromArrival);
  }

  /** Returns the time at which the current key expires, or {@link StateStore#NEVER}. */
  public long dueMs(ProcessingContext context) {
    StateSlot slot = context.state(store).first(0);
    return slot == null ? StateStore.NEVER : slot.first() - slot.second();
  }

  /**
   * Sets the current key's expiry to the event time plus the lifetime, unless the key already
   * expires later.
   */
  public void renew(ProcessingContext context) {
    long dueMs = context.timeMs() + lifetimeMs;
    long timerMs = dueMs;
    if (fromArrival) {
      dueMs = Math.max(dueMs, context.watermark(store) + lifetimeMs);
      timerMs = Math.max(dueMs, context.arrivalMs() + lifetimeMs);
    }
    StateSlot before = context.state(store).first(0);
    if (before != null) {
      dueMs = Math.max(dueMs, dueMs(context));
      timerMs = Math.max(timerMs, before.first());
    }
    StateSlot slot = new StateSlot(0, timerMs, timerMs - dueMs);
    if (!slot.equals(before)) {
      clear(context);
      new KeySlots(store, context).put(slot, NOTHING);
    }
  }

  /** Cancels the expiry of the current key. */
  public void clear(ProcessingContext context) {
    KeySlots key = new KeySlots(store, context);
    StateSlot slot = key.state().first(0);
    if (slot != null) {
      key.put(slot, null);
    }
  }
}
