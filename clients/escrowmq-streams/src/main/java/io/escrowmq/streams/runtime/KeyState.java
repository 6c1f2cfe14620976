package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of one key in a store. It is kept serialized, so that no function can modify it outside
 * a commit. Steps read it here and modify it through {@link ProcessingContext}. Not thread-safe.
 */
public final class KeyState {
  /** The approximate heap overhead per key and per value. */
  private static final int KEY_OVERHEAD_BYTES = 176;

  private static final int VALUE_OVERHEAD_BYTES = 96;

  final StateKey key;

  /** The number of the last batch that changed this key. */
  long changedIn = -1;

  /** The changes that the current batch has made to this key, if any. */
  StateChanges.@Nullable ChangedKey changedKey;

  /** True if the key has been used since the last eviction pass. */
  boolean used;

  /** The due time of the key's timer. */
  long dueMs = StateStore.NEVER;

  private final @Nullable NavigableMap<StateSlot, byte[]> slots;
  private byte @Nullable [] only;
  private int sizeBytes;

  /** Prevents the compiler from eliminating reads whose only purpose is to warm the CPU cache. */
  @SuppressWarnings("UnusedVariable")
  private int prefetchSink;

  KeyState(StateStore store, StateKey key) {
    this.key = key;
    this.slots = store.hasSlots() ? new TreeMap<>() : null;
    this.sizeBytes = KEY_OVERHEAD_BYTES + key.bytes().length;
  }

  public StateKey key() {
    return key;
  }

  public byte @Nullable [] get(StateSlot slot) {
    return slots == null ? only : slots.get(slot);
  }

  /**
   * Returns a view of the slots in a range, including both bounds. The view must not be modified.
   */
  public NavigableMap<StateSlot, byte[]> between(StateSlot from, StateSlot to) {
    return requireNonNull(slots).subMap(from, true, to, true);
  }

  /** Returns a view of the slots of a group. The view must not be modified. */
  public NavigableMap<StateSlot, byte[]> group(int group) {
    return between(StateSlot.before(group, Long.MIN_VALUE), StateSlot.after(group, Long.MAX_VALUE));
  }

  /** Returns the first slot of a group, or null if the group is empty. */
  public @Nullable StateSlot first(int group) {
    StateSlot next = requireNonNull(slots).ceilingKey(StateSlot.before(group, Long.MIN_VALUE));
    return next != null && next.group() == group ? next : null;
  }

  /** Prefetches the data that the next event will read into the CPU cache. */
  void prefetchValue() {
    Map.Entry<StateSlot, byte[]> last = slots == null ? null : slots.lastEntry();
    if (last != null) {
      prefetchSink =
          last.getKey().group() + last.getValue().length + requireNonNull(slots).firstKey().group();
    } else if (only != null) {
      prefetchSink = only.length;
    }
  }

  /** Prefetches the current batch's change record for this key. */
  void prefetchChanges() {
    prefetchSink += changedKey == null ? 0 : changedKey.prefetch();
  }

  /** Returns the approximate heap size. */
  int sizeBytes() {
    return sizeBytes;
  }

  /** Sets a slot and returns its previous value. */
  byte @Nullable [] set(StateSlot slot, byte @Nullable [] value) {
    byte[] before = only;
    if (slots == null) {
      only = value;
    } else {
      before = value == null ? slots.remove(slot) : slots.put(slot, value);
    }
    sizeBytes += sizeOf(value) - sizeOf(before);
    return before;
  }

  private int sizeOf(byte @Nullable [] value) {
    return value == null ? 0 : value.length + (slots == null ? 0 : VALUE_OVERHEAD_BYTES);
  }
}
