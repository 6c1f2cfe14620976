package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a store has of one key, as bytes: so no function can change it behind the back of a commit.
 * Steps read it here, and change it through {@link Work}. For one thread.
 */
public final class KeyState {
  /** Roughly, of the objects around a key, and around a value. */
  private static final int KEY_OVERHEAD_BYTES = 176;

  private static final int VALUE_OVERHEAD_BYTES = 96;

  final Key key;

  /** The number of the last cycle that changed it. */
  long changedIn = -1;

  /** How the cycle in hand has changed it, if it has. */
  StateChanges.@Nullable Changed changed;

  /** True if it was used since memory was last short. */
  boolean used;

  /** When its timer is due. */
  long dueMs = Store.NEVER;

  private final @Nullable NavigableMap<Slot, byte[]> slots;
  private byte @Nullable [] only;
  private int sizeBytes;

  /** Keeps the compiler from leaving out reads whose only purpose is the cache. */
  @SuppressWarnings("UnusedVariable")
  private int looked;

  KeyState(Store store, Key key) {
    this.key = key;
    this.slots = store.hasSlots() ? new TreeMap<>() : null;
    this.sizeBytes = KEY_OVERHEAD_BYTES + key.bytes().length;
  }

  public Key key() {
    return key;
  }

  public byte @Nullable [] get(Slot slot) {
    return slots == null ? only : slots.get(slot);
  }

  /** A view of the slots between two, both included. Not to be changed. */
  public NavigableMap<Slot, byte[]> between(Slot from, Slot to) {
    return requireNonNull(slots).subMap(from, true, to, true);
  }

  /** A view of the slots of a group. Not to be changed. */
  public NavigableMap<Slot, byte[]> group(int group) {
    return between(Slot.before(group, Long.MIN_VALUE), Slot.behind(group, Long.MAX_VALUE));
  }

  /** The first slot of a group. */
  public @Nullable Slot first(int group) {
    Slot next = requireNonNull(slots).ceilingKey(Slot.before(group, Long.MIN_VALUE));
    return next != null && next.group() == group ? next : null;
  }

  /** Reads what the next event will, so that it is in the processor's cache. */
  void lookAtValue() {
    Map.Entry<Slot, byte[]> last = slots == null ? null : slots.lastEntry();
    if (last != null) {
      looked =
          last.getKey().group() + last.getValue().length + requireNonNull(slots).firstKey().group();
    } else if (only != null) {
      looked = only.length;
    }
  }

  /** The same for what the cycle knows of the key. */
  void lookAtChanges() {
    looked += changed == null ? 0 : changed.look();
  }

  /** What it takes of the heap. */
  int sizeBytes() {
    return sizeBytes;
  }

  /** Tells what was there. */
  byte @Nullable [] set(Slot slot, byte @Nullable [] value) {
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
