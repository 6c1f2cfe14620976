package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/**
 * Indexes messages by key, in daily buckets, so that a bucket expires with one range deletion. The
 * keys of the latest messages stay in memory until the next checkpoint. Lookups are thread-safe;
 * only the sequencer makes changes.
 *
 * <pre>key: 0 day (int32)  4 hash  12 inverted store time ms  20 inverted position; no value</pre>
 */
public final class KeyIndex {

  private static final long DAY_MS = 86_400_000L;
  private static final int HASH_AT = Integer.BYTES;
  private static final int TIME_AT = HASH_AT + Long.BYTES;
  private static final int POSITION_AT = TIME_AT + Long.BYTES;
  private static final int KEY_BYTES = POSITION_AT + Long.BYTES;

  private static final int HASH = 0;
  static final int TIME = 1;
  static final int POSITION = 2;
  private static final int WORDS = 3;
  private static final int MAX_BUFFERED_ROWS = 1 << 20;

  /** The order of search results: the latest day first, and byte order within a day. */
  static final Comparator<byte[]> NEWEST_FIRST =
      Comparator.<byte[]>comparingInt(key -> -dayOf(key)).thenComparing(Arrays::compareUnsigned);

  private final ViewStore store;
  private final RowGenerations buffered =
      new RowGenerations(() -> RowBuffer.plain(WORDS, MAX_BUFFERED_ROWS));

  private long latestMs;

  KeyIndex(ViewStore store) {
    this.store = store;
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
   * Visits the positions of the rows with a hash, newest first, until the visitor returns false.
   *
   * @param after the last result of the previous page
   */
  public void find(
      long hash, long fromMs, long toMs, Optional<SearchPosition> after, LongPredicate visitor) {
    byte[] from =
        after
            .map(last -> RowKeys.after(key(hash, last.timeMs(), last.position())))
            .orElseGet(() -> key(dayOf(toMs), hash, toMs, Long.MAX_VALUE));
    BufferedKeyCursor bufferedKeys = new BufferedKeyCursor(buffered.both(), hash, fromMs, from);
    boolean[] more = {true};
    Predicate<byte[]> visit = key -> more[0] = visitor.test(~number(key, POSITION_AT));
    int oldest = Math.max(dayOf(fromMs), firstDay());
    int day = Math.min(dayOf(from), lastDay());
    byte[] start = day == dayOf(from) ? from : firstOf(day, hash);
    while (more[0] && day >= oldest) {
      byte[] prefix = Arrays.copyOf(key(day, hash, 0, 0), TIME_AT);
      store.scan(
          ViewFamily.KEYS,
          start,
          (key, value) -> {
            if (!RowKeys.startsWith(key, prefix) || ~number(key, TIME_AT) < fromMs) {
              return false;
            }
            visitBefore(bufferedKeys, key, visit);
            if (Arrays.equals(bufferedKeys.peek(), key)) {
              bufferedKeys.skip();
            }
            return more[0] && visit.test(key);
          });
      day--;
      start = firstOf(day, hash);
    }
    for (byte[] key = bufferedKeys.peek(); key != null && more[0]; key = bufferedKeys.peek()) {
      bufferedKeys.skip();
      more[0] = visit.test(key);
    }
  }

  /** Stages the keys of a message, for {@link RowBuffer#publish()}. */
  void stage(ViewEffect.Visible visible, RowSink rows) {
    if (visible.storeTimeMs() < latestMs) {
      buffered.current().markUnsorted();
    }
    latestMs = Math.max(latestMs, visible.storeTimeMs());
    for (int i = 0; i < visible.keys().size(); i++) {
      long hash = visible.keys().hash(i);
      if (buffered.current().isFull()) {
        rows.mark(ViewFamily.KEYS, key(hash, visible.storeTimeMs(), visible.position()));
      } else {
        buffered.current().add(hash, hash, visible.storeTimeMs(), visible.position());
      }
    }
  }

  RowGenerations buffered() {
    return buffered;
  }

  static void store(RowBuffer keys, RowOrder order, RowSink sink) {
    order.visit(
        keys,
        HASH,
        row ->
            sink.mark(
                ViewFamily.KEYS,
                key(keys.get(row, HASH), keys.get(row, TIME), keys.get(row, POSITION))));
  }

  /** Drops the buckets that end before the time. */
  void dropBefore(long beforeMs, ViewWriteBatch viewWriteBatch) {
    int day = dayOf(beforeMs);
    if (firstDay() < day) {
      viewWriteBatch.deleteRange(ViewFamily.KEYS, new byte[0], key(day, 0, -1, -1));
    }
  }

  private static void visitBefore(
      BufferedKeyCursor buffered, byte[] key, Predicate<byte[]> visitor) {
    byte[] first = buffered.peek();
    while (first != null && NEWEST_FIRST.compare(first, key) < 0 && visitor.test(first)) {
      buffered.skip();
      first = buffered.peek();
    }
  }

  private int firstDay() {
    int[] day = {Integer.MAX_VALUE};
    store.scan(
        ViewFamily.KEYS,
        new byte[0],
        (key, value) -> {
          day[0] = ByteBuffer.wrap(key).getInt();
          return false;
        });
    return day[0];
  }

  private int lastDay() {
    byte[] greatest = new byte[KEY_BYTES];
    Arrays.fill(greatest, (byte) 0xFF);
    byte[] last = store.floorKey(ViewFamily.KEYS, greatest);
    return last == null ? -1 : ByteBuffer.wrap(last).getInt();
  }

  /** Days are counted from 0 and fit 31 bits, so that byte order is time order. */
  private static int dayOf(long timeMs) {
    return Math.clamp(timeMs / DAY_MS, 0, Integer.MAX_VALUE - 1);
  }

  private static int dayOf(byte[] key) {
    return ByteBuffer.wrap(key).getInt();
  }

  private static long number(byte[] key, int at) {
    return ByteBuffer.wrap(key).getLong(at);
  }

  /** Returns a key that sorts before every key of the hash in the day's bucket. */
  private static byte[] firstOf(int day, long hash) {
    return key(day, hash, Long.MAX_VALUE, Long.MAX_VALUE);
  }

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
