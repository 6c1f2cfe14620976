package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Iterates in search order over the buffered keys with one hash, in batches of a few hundred, so
 * that a search for a very common key does not examine all its rows for every page. Messages
 * normally arrive in time order, so each batch starts where the previous one ended. All rows are
 * examined only if older messages are being copied into the store. One instance per search; not
 * thread-safe.
 */
final class BufferedKeyCursor implements KeyCursor {

  static final int BATCH_SIZE = 256;

  private final List<RowBuffer> generations;
  private final long hash;
  private final long fromMs;
  private final NavigableSet<byte[]> next = new TreeSet<>(KeyIndex.NEWEST_FIRST);
  private byte[] from;
  private boolean more = true;
  private long rowsExamined;

  /** Starts a search at the index key {@code from}; rows older than {@code fromMs} are ignored. */
  BufferedKeyCursor(List<RowBuffer> generations, long hash, long fromMs, byte[] from) {
    this.generations = generations;
    this.hash = hash;
    this.fromMs = fromMs;
    this.from = from;
  }

  @Override
  public byte @Nullable [] peek() {
    if (next.isEmpty() && more) {
      collect();
    }
    return next.isEmpty() ? null : next.first();
  }

  @Override
  public void skip() {
    next.pollFirst();
  }

  /** Returns the number of rows with the hash that have been examined so far. */
  long rowsExamined() {
    return rowsExamined;
  }

  private void collect() {
    for (RowBuffer rows : generations) {
      int published = rows.publishedCount();
      if (rows.isSorted()) {
        collectSorted(rows, published);
      } else {
        collectAny(rows, published);
      }
    }
    more = next.size() == BATCH_SIZE;
    if (more) {
      from = RowKeys.after(next.last());
    }
  }

  private void collectSorted(RowBuffer rows, int published) {
    List<byte[]> found = new ArrayList<>();
    rows.findBefore(
        notNewer(rows, published),
        hash,
        row -> {
          rowsExamined++;
          if (rows.get(row, KeyIndex.TIME) >= fromMs) {
            found.add(key(rows, row));
            return found.size() < BATCH_SIZE;
          }
          return false;
        });
    found.forEach(this::add);
  }

  private void collectAny(RowBuffer rows, int published) {
    rows.findBefore(
        published,
        hash,
        row -> {
          rowsExamined++;
          if (rows.get(row, KeyIndex.TIME) >= fromMs) {
            byte[] key = key(rows, row);
            if (KeyIndex.NEWEST_FIRST.compare(key, from) >= 0) {
              add(key);
            }
          }
          return true;
        });
  }

  private void add(byte[] key) {
    next.add(key);
    if (next.size() > BATCH_SIZE) {
      next.pollLast();
    }
  }

  /**
   * Returns the number of rows, counted from the oldest, that the search has not passed yet. The
   * rows must be in time order.
   */
  private int notNewer(RowBuffer rows, int published) {
    int low = 0;
    int high = published;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (KeyIndex.NEWEST_FIRST.compare(key(rows, middle), from) >= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private byte[] key(RowBuffer rows, int row) {
    return KeyIndex.key(hash, rows.get(row, KeyIndex.TIME), rows.get(row, KeyIndex.POSITION));
  }
}
