package io.escrowmq.storage.commitlog.views;

import java.util.Arrays;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A lower bound of the live keys of one hold kind in {@link ViewFamily#DUE}. Holds are deleted at
 * the front of that index, and a scan that began there would step over all their tombstones until
 * the next compaction. Thread-safe, except that only the sequencer stages and publishes keys.
 */
final class DueIndexHead {
  private static final byte[] ABOVE_ALL_KEYS = {(byte) 0xff};

  private byte[] bound;
  private byte @Nullable [] lowestStaged;

  /** The lowest key that was published during the current search; null without a search. */
  private byte @Nullable [] lowestDuringSearch;

  DueIndexHead(byte[] lowestPossibleKey) {
    this.bound = lowestPossibleKey;
  }

  /** Records a key that the pending write batch adds to the index. */
  void stage(byte[] key) {
    lowestStaged = lowestStaged == null ? key : min(lowestStaged, key);
  }

  /** Lowers the bound to the staged keys, which must have reached the database. */
  void publish() {
    if (lowestStaged != null) {
      lower(lowestStaged);
      lowestStaged = null;
    }
  }

  private synchronized void lower(byte[] key) {
    bound = min(bound, key);
    if (lowestDuringSearch != null) {
      lowestDuringSearch = min(lowestDuringSearch, key);
    }
  }

  /**
   * Returns the key at which a scan of the range {@code [from, end)} can start, and raises the
   * bound if it lies in that range.
   *
   * @param search returns the first live key from its argument on, or {@code end} if that is lower
   */
  byte[] start(byte[] from, byte[] end, UnaryOperator<byte[]> search) {
    byte[] first;
    synchronized (this) {
      if (Arrays.compareUnsigned(from, bound) > 0) {
        return from;
      }
      if (lowestDuringSearch != null || Arrays.compareUnsigned(bound, end) >= 0) {
        return bound;
      }
      lowestDuringSearch = ABOVE_ALL_KEYS;
      first = bound;
    }
    try {
      first = search.apply(first);
      return first;
    } finally {
      endSearch(first);
    }
  }

  private synchronized void endSearch(byte[] first) {
    bound = min(first, Objects.requireNonNull(lowestDuringSearch));
    lowestDuringSearch = null;
  }

  private static byte[] min(byte[] a, byte[] b) {
    return Arrays.compareUnsigned(a, b) <= 0 ? a : b;
  }
}
