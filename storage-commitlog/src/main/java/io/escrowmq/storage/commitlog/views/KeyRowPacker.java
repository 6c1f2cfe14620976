package io.escrowmq.storage.commitlog.views;

import java.nio.ByteBuffer;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Writes buffered keys as {@linkplain KeyRowFormat#PACKED packed rows}, which costs the database
 * one insertion for many keys. A search relies on rows that do not overlap in time, so a key is
 * packed only if it is not older than any key packed before. Only the keys of messages restored
 * from another store can be older. One instance per buffer; not thread-safe.
 */
final class KeyRowPacker {

  /**
   * The size at which a row is closed, after the last key of the current message. With small rows,
   * a search for a very common key reads little more than one page of results.
   */
  private static final int MAX_ROW_BYTES = 512 * KeyRowFormat.ENTRY_BYTES;

  /**
   * Keys with this store time or a later one are not packed. All such times map to the last
   * possible day, and their offset within that day might not fit into an entry.
   */
  private static final long MAX_TIME_MS = (Integer.MAX_VALUE - 1) * KeyIndex.DAY_MS;

  private final RowBuffer keys;
  private final KeySummary.Writer summary;
  private final RowSink sink;
  private final @Nullable ByteBuffer[] openRows = new ByteBuffer[KeyRowFormat.SLOTS];
  private final int initialRowBytes;
  private long newestMs;
  private long newestPosition;
  private int day;

  private KeyRowPacker(ViewStore store, RowBuffer keys, KeySummary.Writer summary, RowSink sink) {
    this.keys = keys;
    this.summary = summary;
    this.sink = sink;
    int averageEntries = keys.size() / KeyRowFormat.SLOTS;
    this.initialRowBytes = (averageEntries + averageEntries / 4 + 4) * KeyRowFormat.ENTRY_BYTES;
    this.newestMs = MetadataRows.number(store, MetadataRows.PACKED_KEYS_TIME);
    this.newestPosition = MetadataRows.number(store, MetadataRows.PACKED_KEYS_POSITION);
  }

  /**
   * Packs the keys, and returns the indexes in {@code keys} of those that could not be packed. The
   * packed rows of earlier calls must already be in the database.
   */
  static BitSet pack(ViewStore store, RowBuffer keys, KeySummary.Writer summary, RowSink sink) {
    return new KeyRowPacker(store, keys, summary, sink).packAll();
  }

  private BitSet packAll() {
    BitSet unpacked = new BitSet();
    for (int row = 0; row < keys.size(); row++) {
      long timeMs = keys.get(row, KeyIndex.TIME);
      long position = keys.get(row, KeyIndex.POSITION);
      boolean inOrder = timeMs > newestMs || (timeMs == newestMs && position >= newestPosition);
      if (inOrder && timeMs < MAX_TIME_MS) {
        long hash = keys.get(row, KeyIndex.HASH);
        add(hash, timeMs, position);
        summary.add(hash, keys.tag(row), position);
      } else {
        unpacked.set(row);
      }
    }
    closeAll();
    MetadataRows.put(sink, MetadataRows.PACKED_KEYS_TIME, newestMs);
    MetadataRows.put(sink, MetadataRows.PACKED_KEYS_POSITION, newestPosition);
    summary.finish(newestPosition);
    return unpacked;
  }

  private void add(long hash, long timeMs, long position) {
    if (KeyIndex.dayOf(timeMs) != day) {
      closeAll();
      day = KeyIndex.dayOf(timeMs);
    }
    rowWithRoom(KeyRowFormat.slotOf(hash), position)
        .putInt((int) hash)
        .putInt((int) (timeMs - day * KeyIndex.DAY_MS))
        .putLong(position);
    newestMs = timeMs;
    newestPosition = position;
  }

  private ByteBuffer rowWithRoom(int slot, long position) {
    ByteBuffer row = openRows[slot];
    // The keys of one message stay in one row, because two rows that begin with the same message
    // would have the same row key.
    if (row != null
        && row.position() >= MAX_ROW_BYTES
        && row.getLong(row.position() - Long.BYTES) != position) {
      put(slot, row);
      return row.clear();
    }
    if (row == null) {
      row = ByteBuffer.allocate(initialRowBytes);
      openRows[slot] = row;
    } else if (!row.hasRemaining()) {
      row = ByteBuffer.allocate(2 * row.capacity()).put(row.flip());
      openRows[slot] = row;
    }
    return row;
  }

  private void closeAll() {
    summary.closeRows(day, newestMs);
    for (int slot = 0; slot < openRows.length; slot++) {
      ByteBuffer row = openRows[slot];
      if (row != null) {
        put(slot, row);
        openRows[slot] = null;
      }
    }
  }

  private void put(int slot, ByteBuffer row) {
    byte[] key =
        ByteBuffer.allocate(Integer.BYTES + Short.BYTES + 2 * Long.BYTES)
            .putInt(KeyRowFormat.PACKED.storedDay(day))
            .putShort((short) slot)
            .putLong(~(day * KeyIndex.DAY_MS + row.getInt(KeyRowFormat.ENTRY_TIME_AT)))
            .putLong(~row.getLong(KeyRowFormat.ENTRY_POSITION_AT))
            .array();
    byte[] value = new byte[row.position()];
    row.get(0, value);
    sink.put(ViewFamily.KEYS, key, value);
  }
}
