package io.escrowmq.streams.internal;

import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;

/**
 * Tracks the event time at which each key of a table expires. The store has one empty value per
 * key. The first number of that value's {@link StateSlot} is the expiry time, at which the key's
 * timer fires.
 *
 * @param lifetimeMs the time from a key's latest event to its expiry
 */
public record KeyExpiry(StateStore store, long lifetimeMs) {
  private static final byte[] NOTHING = {};

  public KeyExpiry(String name, long lifetimeMs) {
    this(StateStore.ofSlots(name, state -> KeySlots.due(state, 0, 0)), lifetimeMs);
  }

  /** Returns the time at which the current key expires, or {@link StateStore#NEVER}. */
  public long dueMs(ProcessingContext context) {
    return KeySlots.due(context.state(store), 0, 0);
  }

  /**
   * Sets the current key's expiry to the event time plus the lifetime, unless the key already
   * expires later.
   */
  public void renew(ProcessingContext context) {
    long dueMs = context.timeMs() + lifetimeMs;
    long beforeMs = dueMs(context);
    if (beforeMs == StateStore.NEVER || beforeMs < dueMs) {
      clear(context);
      new KeySlots(store, context).put(new StateSlot(0, dueMs, 0), NOTHING);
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
