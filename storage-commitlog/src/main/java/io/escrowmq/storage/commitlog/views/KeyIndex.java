package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.rocksdb.files.RowVisitor;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Indexes messages by key, in daily buckets, so that a bucket expires with a range deletion. The
 * keys of the latest messages stay in memory until the next checkpoint. Lookups are thread-safe;
 * only the sequencer makes changes. {@link KeyRowFormat} describes the rows in the database.
 */
public final class KeyIndex {

  static final long DAY_MS = 86_400_000L;
  private static final int HASH_AT = Integer.BYTES;
  static final int TIME_AT = HASH_AT + Long.BYTES;
  private static final int POSITION_AT = TIME_AT + Long.BYTES;
  private static final int KEY_BYTES = POSITION_AT + Long.BYTES;

  static final int HASH = 0;
  static final int TIME = 1;
  static final int POSITION = 2;
  private static final int WORDS = 3;
  private static final int MAX_BUFFERED_ROWS = 1 << 20;

  /**
   * Keys that are written as one database row each are sorted first if there are at least this
   * many. For fewer keys, sorting the whole buffer takes longer than inserting them unsorted.
   */
  private static final int MIN_SORTED_ROWS = 16_384;

  /** The order of search results: the latest day first, and byte order within a day. */
  static final Comparator<byte[]> NEWEST_FIRST =
      Comparator.<byte[]>comparingInt(key -> -KeyRowFormat.dayOf(key))
          .thenComparing(Arrays::compareUnsigned);

  private final ViewStore store;
  private final KeySummary summary;
  private final RowGenerations buffered =
      new RowGenerations(() -> RowBuffer.plain(WORDS, MAX_BUFFERED_ROWS));

  private long latestMs;

  KeyIndex(ViewStore store) {
    this.store = store;
    this.summary = new KeySummary(store);
  }

  /** The position of a message in the search order, which is newest first. */
  public record SearchPosition(long timeMs, long position) implements Comparable<SearchPosition> {

    public static SearchPosition of(Message message) {
      return new SearchPosition(message.storeTimeMs(), message.position());
    }

    /**
     * Decodes the result of {@link #cursor}.
     *
     * @throws IllegalArgumentException if the bytes are not such a cursor
     */
    public static SearchPosition of(Bytes cursor) {
      if (cursor.size() != KEY_BYTES) {
        throw new IllegalArgumentException(
            "the continuation does not belong to a search in this store");
      }
      byte[] key = cursor.toArray();
      return new SearchPosition(~number(key, TIME_AT), ~number(key, POSITION_AT));
    }

    public Bytes cursor(long hash) {
      return Bytes.wrap(key(hash, timeMs, position));
    }

    @Override
    public int compareTo(SearchPosition other) {
      return timeMs != other.timeMs
          ? Long.compare(other.timeMs, timeMs)
          : Long.compare(other.position, position);
    }
  }

  /**
   * Visits the positions of the entries that may have the hash, newest first, until the visitor
   * returns false. Packed rows keep only 44 bits of a hash, so the caller must verify each hit.
   *
   * @param after the last result of the previous page
   */
  public void find(
      long hash, long fromMs, long toMs, Optional<SearchPosition> after, LongPredicate visitor) {
    byte[] from =
        after
            .map(last -> RowKeys.after(key(hash, last.timeMs(), last.position())))
            .orElseGet(() -> key(dayOf(toMs), hash, toMs, Long.MAX_VALUE));
    // Get the buffers before reading the database, so that a key that moves from a buffer to the
    // database meanwhile is not missed.
    List<KeyCursor> cursors =
        List.of(
            new BufferedKeyCursor(buffered.both(), hash, fromMs, from),
            new StoredKeyCursor(store, KeyRowFormat.PLAIN, hash, fromMs, from),
            new StoredKeyCursor(store, KeyRowFormat.PACKED, hash, fromMs, from));
    byte[] key = takeNewest(cursors);
    while (key != null && visitor.test(~number(key, POSITION_AT))) {
      key = takeNewest(cursors);
    }
  }

  /**
   * Returns those of the hashes that may have an entry. Scans the buffers once, instead of once for
   * each hash.
   *
   * @param partition the partition that all the hashes have
   */
  public Set<Long> present(Set<Long> hashes, byte partition) {
    Set<Long> found = new HashSet<>();
    for (RowBuffer rows : buffered.both()) {
      rows.forEachTagged(
          partition,
          IndexKeys.UNKNOWN_PARTITION,
          hash -> {
            if (hashes.contains(hash)) {
              found.add(hash);
            }
          });
    }
    for (KeyRowFormat format : KeyRowFormat.values()) {
      int lastDay = format.lastDay(store);
      for (int day = format.firstDay(store); day <= lastDay; day++) {
        found.addAll(
            format == KeyRowFormat.PACKED && summary.covers(day)
                ? summary.present(hashes, partition, day)
                : storedAmong(hashes, format, day));
      }
    }
    return found;
  }

  private Set<Long> storedAmong(Set<Long> hashes, KeyRowFormat format, int day) {
    SortedMap<byte[], RowVisitor> visitors = new TreeMap<>(Arrays::compareUnsigned);
    Set<Long> found = new HashSet<>();
    Map<Bytes, List<Long>> byPrefix =
        hashes.stream().collect(Collectors.groupingBy(it -> Bytes.wrap(format.prefix(day, it))));
    byPrefix.forEach((prefix, wanted) ->
        visitors.put(
            prefix.toArray(),
            (key, value) -> {
              for (long hash : wanted) {
                format.forEachEntry(key, value, hash, _ -> found.add(hash));
              }
              return !found.containsAll(wanted);
            }));
    store.scanPrefixes(ViewFamily.KEYS, visitors);
    return found;
  }

  /**
   * Buffers the key hashes of a message, which searches see after {@link RowBuffer#publish()}. If
   * the buffer is full, the hashes go to {@code rows} instead.
   */
  void stage(ViewEffect.Visible visible, RowSink rows) {
    if (visible.storeTimeMs() < latestMs) {
      buffered.current().markUnsorted();
    }
    latestMs = Math.max(latestMs, visible.storeTimeMs());
    for (int i = 0; i < visible.keys().size(); i++) {
      long hash = visible.keys().hash(i);
      if (buffered.current().isFull()) {
        rows.putKey(ViewFamily.KEYS, key(hash, visible.storeTimeMs(), visible.position()));
      } else {
        buffered.current().add(hash, hash, visible.storeTimeMs(), visible.position());
        buffered.current().tagLast(visible.keys().partition(i));
      }
    }
  }

  RowGenerations buffered() {
    return buffered;
  }

  /**
   * Writes buffered keys to the database. One thread at a time.
   *
   * @param packed whether to combine many keys in one row where possible; see {@link
   *     KeyRowFormat#PACKED}
   */
  void store(RowBuffer keys, boolean packed, RowOrder order, RowSink sink) {
    IntConsumer plain =
        row ->
            sink.putKey(
                ViewFamily.KEYS,
                key(keys.get(row, HASH), keys.get(row, TIME), keys.get(row, POSITION)));
    if (!packed) {
      order.visit(keys, HASH, plain);
      return;
    }
    BitSet unpacked = KeyRowPacker.pack(store, keys, summary.writer(sink), sink);
    if (unpacked.cardinality() < MIN_SORTED_ROWS) {
      unpacked.stream().forEach(plain);
      return;
    }
    order.visit(
        keys,
        HASH,
        row -> {
          if (unpacked.get(row)) {
            plain.accept(row);
          }
        });
  }

  /** Drops the buckets that end before the time. */
  void dropBefore(long beforeMs, ViewWriteBatch viewWriteBatch) {
    int day = dayOf(beforeMs);
    for (KeyRowFormat format : KeyRowFormat.values()) {
      if (format.firstDay(store) < day) {
        viewWriteBatch.deleteRange(ViewFamily.KEYS, format.startOf(0), format.startOf(day));
      }
    }
  }

  /** Removes the first key in search order from all cursors, and returns it; null at the end. */
  private static byte @Nullable [] takeNewest(List<KeyCursor> cursors) {
    byte[] newest = null;
    for (KeyCursor cursor : cursors) {
      byte[] key = cursor.peek();
      if (key != null && (newest == null || NEWEST_FIRST.compare(key, newest) < 0)) {
        newest = key;
      }
    }
    for (KeyCursor cursor : cursors) {
      while (newest != null && Arrays.equals(cursor.peek(), newest)) {
        cursor.skip();
      }
    }
    return newest;
  }

  /**
   * Returns the day since the epoch, clamped to a non-negative int so that the byte order of keys
   * is time order.
   */
  static int dayOf(long timeMs) {
    return Math.clamp(timeMs / DAY_MS, 0, Integer.MAX_VALUE - 1);
  }

  private static long number(byte[] key, int at) {
    return ByteBuffer.wrap(key).getLong(at);
  }

  /**
   * Encodes an index entry as day, hash, inverted time and inverted position. Searches compare
   * entries in this form, which is also the key of a {@link KeyRowFormat#PLAIN} row.
   */
  static byte[] key(long hash, long timeMs, long position) {
    return key(dayOf(timeMs), hash, timeMs, position);
  }

  private static byte[] key(int day, long hash, long timeMs, long position) {
    return ByteBuffer.allocate(KEY_BYTES)
        .putInt(day)
        .putLong(hash)
        .putLong(~timeMs)
        .putLong(~position)
        .array();
  }
}
