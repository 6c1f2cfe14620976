package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.HoldId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Records which ranges of hold ids have a stored decision (commit or rollback) in the database,
 * with one bit for each of four million ranges. Every new hold checks whether its id was decided
 * before. Ids that contain their creation time fall into ranges without decisions, so most of them
 * need no database lookup. With random ids, all ranges fill and every check reaches the database.
 * Thread-safe.
 *
 * <p>The timestamp in the ids of the official clients restarts every month. To give those ids empty
 * ranges again, each week's decisions have their own bit set of half a megabyte, which is dropped
 * with the decisions.
 */
final class DecidedIdFilter {

  private static final int SPAN_BITS = 22;
  private static final int SPANS = 1 << SPAN_BITS;
  private static final int SHIFT = Long.SIZE - SPAN_BITS;
  private static final HoldId LAST = new HoldId(-1, -1);

  /**
   * When a store is opened, each database lookup that finds a decision marks this many consecutive
   * id ranges as possibly decided.
   */
  private static final int SPANS_PER_PROBE = 256;

  /**
   * The maximum number of database probes at startup; all remaining ranges are then marked as
   * possibly decided.
   */
  private static final int MAX_PROBES = 4096;

  private static final long WEEK_MS = Duration.ofDays(7).toMillis();

  private final Map<Long, AtomicLongArray> weeks = new ConcurrentHashMap<>();

  /** Builds the filter from the decisions in the database. */
  static DecidedIdFilter of(ViewStore store) {
    DecidedIdFilter filter = new DecidedIdFilter();
    AtomicLongArray bits = filter.bits(latest(store));
    int next = firstFrom(store, 0);
    for (int probes = 1; next < SPANS; probes++) {
      int end = probes < MAX_PROBES ? Math.min(next + SPANS_PER_PROBE, SPANS) : SPANS;
      for (int span = next; span < end; span++) {
        set(bits, span);
      }
      next = end < SPANS ? firstFrom(store, end) : end;
    }
    return filter;
  }

  /** Adds an id. Call before the decision is written to the database. */
  void add(HoldId id, long decidedAtMs) {
    set(bits(decidedAtMs), spanOf(id));
  }

  /** Returns false if the database certainly has no decision for the id. */
  boolean mayHave(HoldId id) {
    int span = spanOf(id);
    for (AtomicLongArray bits : weeks.values()) {
      if ((bits.get(span / Long.SIZE) & 1L << span) != 0) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether {@link #dropBefore} would drop a bit set. */
  boolean hasWeekBefore(long timeMs) {
    return weeks.keySet().stream().anyMatch(week -> isBefore(week, timeMs));
  }

  /**
   * Drops the bit sets of the weeks that end by the given time. No decision from before that time
   * may remain.
   */
  void dropBefore(long beforeMs) {
    weeks.keySet().removeIf(week -> isBefore(week, beforeMs));
  }

  private static boolean isBefore(long week, long timeMs) {
    return (week + 1) * WEEK_MS <= timeMs;
  }

  private AtomicLongArray bits(long decidedAtMs) {
    return weeks.computeIfAbsent(
        decidedAtMs / WEEK_MS, week -> new AtomicLongArray(SPANS / Long.SIZE));
  }

  private static void set(AtomicLongArray bits, int span) {
    long bit = 1L << span;
    if ((bits.get(span / Long.SIZE) & bit) == 0) {
      bits.getAndUpdate(span / Long.SIZE, word -> word | bit);
    }
  }

  /** Returns the time of the latest decision; 0 if there is none. */
  private static long latest(ViewStore store) {
    byte[] last = store.floorKey(ViewFamily.DECIDED_AT, RowKeys.decidedAt(Long.MAX_VALUE, LAST));
    return last == null ? 0 : ByteBuffer.wrap(last).getLong();
  }

  /**
   * Returns the first id range, at or after {@code span}, that has a decision in the database;
   * {@code SPANS} if there is none.
   */
  private static int firstFrom(ViewStore store, int span) {
    int[] found = {SPANS};
    store.scan(
        ViewFamily.DECIDED,
        RowKeys.id(new HoldId((long) span << SHIFT, 0)),
        (key, value) -> {
          found[0] = spanOf(RowKeys.lastId(key));
          return false;
        });
    return found[0];
  }

  private static int spanOf(HoldId id) {
    return (int) (id.high() >>> SHIFT);
  }
}
