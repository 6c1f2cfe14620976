package io.escrowmq.streams.runtime;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes all values (slots) of a key in one immutable byte array. This is used for keys with
 * little state, because scanning the array is much faster than searching a tree. Each entry has the
 * slot, the value's length in two bytes, and the value. The {@link StateChangelog} stores these
 * arrays, so the layout must never change.
 */
final class PackedSlots {
  static final byte[] EMPTY = {};
  static final int HEADER_BYTES = StateSlot.BYTES + Short.BYTES;
  static final int MAX_BYTES = 1_024;
  static final int MAX_SLOTS = MAX_BYTES / HEADER_BYTES;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle SHORT =
      MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);

  private PackedSlots() {}

  static byte @Nullable [] get(byte[] packed, StateSlot slot) {
    int at = seek(packed, slot);
    return isAt(packed, at, slot) ? valueAt(packed, at) : null;
  }

  static @Nullable StateSlot ceiling(byte[] packed, StateSlot slot) {
    int at = seek(packed, slot);
    return at < packed.length ? slotAt(packed, at) : null;
  }

  static @Nullable StateSlot floor(byte[] packed, StateSlot slot) {
    int found = -1;
    for (int at = 0;
        at < packed.length && compareAt(packed, at, slot) <= 0;
        at = next(packed, at)) {
      found = at;
    }
    return found < 0 ? null : slotAt(packed, found);
  }

  /** Returns a copy of the slots in a range, including both bounds. */
  static NavigableMap<StateSlot, byte[]> between(byte[] packed, StateSlot from, StateSlot to) {
    NavigableMap<StateSlot, byte[]> slots = new TreeMap<>();
    for (int at = seek(packed, from);
        at < packed.length && compareAt(packed, at, to) <= 0;
        at = next(packed, at)) {
      slots.put(slotAt(packed, at), valueAt(packed, at));
    }
    return slots;
  }

  static NavigableMap<StateSlot, byte[]> unpack(byte[] packed) {
    return between(packed, StateSlot.MIN, StateSlot.MAX);
  }

  static byte[] pack(NavigableMap<StateSlot, byte[]> slots, int length) {
    byte[] packed = new byte[length];
    int at = 0;
    for (Map.Entry<StateSlot, byte[]> entry : slots.entrySet()) {
      write(packed, at, entry.getKey(), entry.getValue());
      at = next(packed, at);
    }
    return packed;
  }

  /** Returns a copy in which a slot has another value. Null deletes the slot. */
  static byte[] with(byte[] packed, StateSlot slot, byte @Nullable [] value) {
    int at = seek(packed, slot);
    int rest = isAt(packed, at, slot) ? next(packed, at) : at;
    byte[] changed = new byte[at + entryBytes(value) + packed.length - rest];
    System.arraycopy(packed, 0, changed, 0, at);
    if (value != null) {
      write(changed, at, slot, value);
    }
    System.arraycopy(packed, rest, changed, at + entryBytes(value), packed.length - rest);
    return changed;
  }

  static int entryBytes(byte @Nullable [] value) {
    return value == null ? 0 : HEADER_BYTES + value.length;
  }

  private static void write(byte[] packed, int at, StateSlot slot, byte[] value) {
    packed[at] = (byte) slot.group();
    LONG.set(packed, at + 1, slot.first());
    LONG.set(packed, at + 1 + Long.BYTES, slot.second());
    SHORT.set(packed, at + StateSlot.BYTES, (short) value.length);
    System.arraycopy(value, 0, packed, at + HEADER_BYTES, value.length);
  }

  /** Returns the index of the first entry at or after a slot, or the array's length. */
  private static int seek(byte[] packed, StateSlot slot) {
    int at = 0;
    while (at < packed.length && compareAt(packed, at, slot) < 0) {
      at = next(packed, at);
    }
    return at;
  }

  private static boolean isAt(byte[] packed, int at, StateSlot slot) {
    return at < packed.length && compareAt(packed, at, slot) == 0;
  }

  private static int compareAt(byte[] packed, int at, StateSlot slot) {
    if (packed[at] != slot.group()) {
      return packed[at] - slot.group();
    }
    int order = Long.compare((long) LONG.get(packed, at + 1), slot.first());
    return order != 0
        ? order
        : Long.compare((long) LONG.get(packed, at + 1 + Long.BYTES), slot.second());
  }

  private static int next(byte[] packed, int at) {
    return at + HEADER_BYTES + Short.toUnsignedInt((short) SHORT.get(packed, at + StateSlot.BYTES));
  }

  private static StateSlot slotAt(byte[] packed, int at) {
    return new StateSlot(
        packed[at], (long) LONG.get(packed, at + 1), (long) LONG.get(packed, at + 1 + Long.BYTES));
  }

  private static byte[] valueAt(byte[] packed, int at) {
    return Arrays.copyOfRange(packed, at + HEADER_BYTES, next(packed, at));
  }
}
