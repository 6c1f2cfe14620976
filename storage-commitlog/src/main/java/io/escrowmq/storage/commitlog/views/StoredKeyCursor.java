package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the key index entries that have a given hash, newest day first. Reads only the
 * database rows of one {@code KeyRowFormat}.
 */
final class StoredKeyCursor implements KeyCursor {

  /**
   * The number of matching keys that one database scan collects. The scan finishes its current row,
   * so it may collect more.
   */
  private static final int BATCH_SIZE = 64;

  /** The size of the inverted store time and position, with which every row key ends. */
  private static final int SUFFIX_BYTES = 2 * Long.BYTES;

  private final ViewStore store;
  private final KeyRowFormat format;
  private final long hash;
  private final long fromMs;
  private final byte[] from;
  private final int oldestDay;
  private final ArrayDeque<byte[]> next = new ArrayDeque<>();
  private int day;

  /** The row key at which the scan of the current day continues; null at the start of a day. */
  private byte @Nullable [] resumeAt;

  /**
   * Starts a search at the index key {@code from}; entries older than {@code fromMs} are ignored.
   */
  StoredKeyCursor(ViewStore store, KeyRowFormat format, long hash, long fromMs, byte[] from) {
    this.store = store;
    this.format = format;
    this.hash = hash;
    this.fromMs = fromMs;
    this.from = from;
    this.day = Math.min(KeyRowFormat.dayOf(from), format.lastDay(store));
    this.oldestDay = day < 0 ? 0 : Math.max(KeyIndex.dayOf(fromMs), format.firstDay(store));
  }

  @Override
  public byte @Nullable [] peek() {
    while (next.isEmpty() && day >= oldestDay) {
      scan();
    }
    return next.peek();
  }

  @Override
  public void skip() {
    next.poll();
  }

  private void scan() {
    byte[] prefix = format.prefix(day, hash);
    byte[] start = resumeAt != null ? resumeAt : firstRow(prefix);
    resumeAt = null;
    store.scan(
        ViewFamily.KEYS,
        start,
        (key, value) -> RowKeys.startsWith(key, prefix) && read(key, value));
    if (resumeAt == null) {
      day--;
    }
  }

  /**
   * Returns the row key at which the scan of the current day starts. On the first day of the
   * search, this skips the rows that are entirely newer than the search's start.
   */
  private byte[] firstRow(byte[] prefix) {
    if (day != KeyRowFormat.dayOf(from)) {
      return prefix;
    }
    int length = from.length - KeyIndex.TIME_AT;
    byte[] start = Arrays.copyOf(prefix, prefix.length + length);
    System.arraycopy(from, KeyIndex.TIME_AT, start, prefix.length, length);
    return start;
  }

  /** Collects the matching entries of a row, and returns whether the scan continues. */
  private boolean read(byte[] key, byte[] value) {
    format.forEachEntry(key, value, hash, this::collect);
    if (timeMsOf(key) < fromMs) {
      return false;
    }
    if (next.size() >= BATCH_SIZE) {
      resumeAt = RowKeys.after(key);
    }
    return resumeAt == null;
  }

  private void collect(byte[] entry) {
    if (timeMsOf(entry) >= fromMs && KeyIndex.NEWEST_FIRST.compare(entry, from) >= 0) {
      next.add(entry);
    }
  }

  private static long timeMsOf(byte[] key) {
    return ~ByteBuffer.wrap(key).getLong(key.length - SUFFIX_BYTES);
  }
}
