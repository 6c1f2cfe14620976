package io.escrowmq.storage.commitlog.views;

import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * The two row formats of the key index, in the column family {@code keys}. In both, a row key is a
 * prefix that begins with the day, followed by the inverted store time and the inverted position of
 * the row's oldest entry. Rows with the same prefix do not overlap in time, so byte order is search
 * order.
 */
enum KeyRowFormat {

  /** One entry per row. The prefix is the day (int32) and the hash; there is no value. */
  PLAIN(0) {
    @Override
    byte[] prefix(int day, long hash) {
      return ByteBuffer.allocate(Integer.BYTES + Long.BYTES).putInt(day).putLong(hash).array();
    }

    @Override
    void forEachEntry(byte[] key, byte[] value, long hash, Consumer<byte[]> visitor) {
      visitor.accept(key);
    }
  },

  /**
   * Many entries per row. The prefix is the day with the top bit set (int32) and the top 12 bits of
   * the hash (int16). The value has the entries, oldest first:
   *
   * <pre>0 low 32 bits of the hash  4 store time, ms since the day began (int32)  8 position</pre>
   */
  PACKED(Integer.MIN_VALUE) {
    @Override
    byte[] prefix(int day, long hash) {
      return ByteBuffer.allocate(Integer.BYTES + Short.BYTES)
          .putInt(storedDay(day))
          .putShort((short) slotOf(hash))
          .array();
    }

    @Override
    void forEachEntry(byte[] key, byte[] value, long hash, Consumer<byte[]> visitor) {
      long dayStartMs = dayOf(key) * KeyIndex.DAY_MS;
      ByteBuffer entries = ByteBuffer.wrap(value);
      for (int at = value.length - ENTRY_BYTES; at >= 0; at -= ENTRY_BYTES) {
        if (entries.getInt(at) == (int) hash) {
          long timeMs = dayStartMs + entries.getInt(at + ENTRY_TIME_AT);
          visitor.accept(KeyIndex.key(hash, timeMs, entries.getLong(at + ENTRY_POSITION_AT)));
        }
      }
    }
  };

  static final int ENTRY_BYTES = 16;
  static final int ENTRY_TIME_AT = 4;
  static final int ENTRY_POSITION_AT = 8;

  private static final int SLOT_BITS = 12;

  /** The number of different prefixes of a day's packed rows. */
  static final int SLOTS = 1 << SLOT_BITS;

  private final int marker;

  KeyRowFormat(int marker) {
    this.marker = marker;
  }

  /** Returns the common beginning of the keys of all rows that may have the hash on that day. */
  abstract byte[] prefix(int day, long hash);

  /** Visits the entries of a row that may have the hash, newest first; see {@link KeyCursor}. */
  abstract void forEachEntry(byte[] key, byte[] value, long hash, Consumer<byte[]> visitor);

  static int slotOf(long hash) {
    return (int) (hash >>> (Long.SIZE - SLOT_BITS));
  }

  /** Returns the highest log position in a row of either format, or of the summary. */
  static long lastPosition(byte[] key, byte[] value) {
    long last = ~ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
    if (PACKED.isFormatOf(key) && ByteBuffer.wrap(key).getShort(Integer.BYTES) >= SLOTS) {
      // A row of KeySummary, whose value has no positions.
      return last;
    }
    ByteBuffer entries = ByteBuffer.wrap(value);
    for (int at = ENTRY_POSITION_AT; at < value.length; at += ENTRY_BYTES) {
      last = Math.max(last, entries.getLong(at));
    }
    return last;
  }

  /** Returns the day of a row key in either format. */
  static int dayOf(byte[] key) {
    return ByteBuffer.wrap(key).getInt() & Integer.MAX_VALUE;
  }

  /** Returns a key that sorts after the rows of earlier days, and before the rows of this day. */
  byte[] startOf(int day) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(storedDay(day)).array();
  }

  /** Returns the first day that has a row of this format, or {@link Integer#MAX_VALUE}. */
  int firstDay(ViewStore store) {
    int[] day = {Integer.MAX_VALUE};
    store.scan(
        ViewFamily.KEYS,
        startOf(0),
        (key, value) -> {
          if (isFormatOf(key)) {
            day[0] = dayOf(key);
          }
          return false;
        });
    return day[0];
  }

  /** Returns the last day that has a row of this format, or -1. */
  int lastDay(ViewStore store) {
    byte[] last = store.floorKey(ViewFamily.KEYS, startOf(Integer.MAX_VALUE));
    return last != null && isFormatOf(last) ? dayOf(last) : -1;
  }

  int storedDay(int day) {
    return marker | day;
  }

  private boolean isFormatOf(byte[] key) {
    return (ByteBuffer.wrap(key).getInt() & Integer.MIN_VALUE) == marker;
  }
}
