package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of one key in a store. It is kept serialized, so that no function can modify it outside
 * a commit. Steps read it here and modify it through {@link ProcessingContext}. Not thread-safe.
 */
public final class KeyState {
  /** The approximate heap overhead per key and per value. */
  private static final int KEY_OVERHEAD_BYTES = 208;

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

  /**
   * The {@link StateChangelog} segment that holds the key's current state, or null if the key is
   * stored as separate rows.
   */
  StateChangelog.@Nullable Segment segment;

  private final boolean hasSlots;

  /**
   * The key's only value, if the store has one value per key. In a store with slots, the array
   * holds all of the key's values in the format of {@link PackedSlots}, and is null while {@link
   * #slots} is used.
   */
  private byte @Nullable [] bytes;

  /** The key's values once they are too large to be packed into {@link #bytes}; otherwise null. */
  private @Nullable NavigableMap<StateSlot, byte[]> slots;

  private int packedLength;
  private int sizeBytes;

  /**
   * Receives the results of the prefetch methods, so that the JIT compiler cannot eliminate their
   * reads, whose only purpose is to warm the CPU cache.
   */
  @SuppressWarnings("UnusedVariable")
  private int prefetchSink;

  KeyState(StateStore store, StateKey key) {
    this.key = key;
    this.hasSlots = store.hasSlots();
    this.bytes = hasSlots ? PackedSlots.EMPTY : null;
    this.sizeBytes = KEY_OVERHEAD_BYTES + key.bytes().length;
  }

  public StateKey key() {
    return key;
  }

  public byte @Nullable [] get(StateSlot slot) {
    if (!hasSlots) {
      return bytes;
    }
    return slots == null ? PackedSlots.get(packed(), slot) : slots.get(slot);
  }

  /**
   * Returns the slots in a range, including both bounds. The map is read-only, and valid until the
   * key changes.
   */
  public NavigableMap<StateSlot, byte[]> between(StateSlot from, StateSlot to) {
    return slots == null
        ? PackedSlots.between(packed(), from, to)
        : slots.subMap(from, true, to, true);
  }

  /** Returns the slots of a group, like {@link #between}. */
  public NavigableMap<StateSlot, byte[]> group(int group) {
    return between(StateSlot.before(group, Long.MIN_VALUE), StateSlot.after(group, Long.MAX_VALUE));
  }

  /** Returns the first slot of a group, or null if the group is empty. */
  public @Nullable StateSlot first(int group) {
    return ceiling(StateSlot.before(group, Long.MIN_VALUE));
  }

  /** Returns the first slot of the same group at or after the given slot, or null. */
  public @Nullable StateSlot ceiling(StateSlot slot) {
    StateSlot found = slots == null ? PackedSlots.ceiling(packed(), slot) : slots.ceilingKey(slot);
    return found != null && found.group() == slot.group() ? found : null;
  }

  /** Returns the last slot of the same group at or before the given slot, or null. */
  public @Nullable StateSlot floor(StateSlot slot) {
    StateSlot found = slots == null ? PackedSlots.floor(packed(), slot) : slots.floorKey(slot);
    return found != null && found.group() == slot.group() ? found : null;
  }

  boolean isEmpty() {
    return packedLength == 0;
  }

  boolean isPackable() {
    return packedLength <= PackedSlots.MAX_BYTES;
  }

  int packedLength() {
    return packedLength;
  }

  /**
   * Returns all values of the key in the format of {@link PackedSlots}. Requires {@link
   * #isPackable}.
   */
  byte[] packed() {
    return slots == null ? requireNonNull(bytes) : PackedSlots.pack(slots, packedLength);
  }

  /** Prefetches the data that the next event will read into the CPU cache. */
  void prefetchValue() {
    prefetchSink = bytes == null || bytes.length == 0 ? 0 : bytes[bytes.length - 1];
  }

  /** Loads {@code changedKey} into the CPU cache. */
  void prefetchChanges() {
    prefetchSink += changedKey == null ? 0 : changedKey.prefetch();
  }

  /** Returns the approximate heap size. */
  int sizeBytes() {
    return sizeBytes;
  }

  /** Sets a slot and returns its previous value. */
  byte @Nullable [] set(StateSlot slot, byte @Nullable [] value) {
    byte[] before;
    if (slots == null) {
      before = get(slot);
    } else {
      before = value == null ? slots.remove(slot) : slots.put(slot, value);
    }
    sizeBytes += sizeOf(value) - sizeOf(before);
    packedLength += PackedSlots.entryBytes(value) - PackedSlots.entryBytes(before);
    if (!hasSlots) {
      bytes = value;
    } else if (slots == null) {
      setPacked(slot, value);
    } else if (packedLength <= PackedSlots.MAX_BYTES / 2) {
      bytes = packed();
      slots = null;
    }
    return before;
  }

  private void setPacked(StateSlot slot, byte @Nullable [] value) {
    if (value == null || isPackable()) {
      bytes = PackedSlots.with(packed(), slot, value);
    } else {
      slots = PackedSlots.unpack(packed());
      slots.put(slot, value);
      bytes = null;
    }
  }

  private int sizeOf(byte @Nullable [] value) {
    return value == null ? 0 : value.length + (hasSlots ? VALUE_OVERHEAD_BYTES : 0);
  }
}
