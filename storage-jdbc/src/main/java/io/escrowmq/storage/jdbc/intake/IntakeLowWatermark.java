package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.spi.storage.IntakeRow;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the id up to which the intake (outbox) table has no rows and can get none, so that polls
 * can skip that range. An inserting transaction locks the table before its row gets an id, and
 * holds the lock until the transaction ends. After seeing an id, this class therefore records the
 * current lock holders; once they have all ended, no new row with a lower id can appear. The
 * watermark also stays below the first row that is still in the table. The watermark can be wrong,
 * for example if replication writes rows with the ids of another server, so a full scan corrects
 * the watermark once a minute.
 *
 * <p>One thread modifies the watermark, and any thread may read it.
 */
final class IntakeLowWatermark {

  private static final long EVERYTHING = Long.MIN_VALUE;
  private static final long FULL_SCAN_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);
  private static final long WRITER_QUERY_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * Once polls have found this many rows, the inserting transactions are queried without waiting
   * for the interval. That advances the watermark, above which each poll must scan the deleted
   * rows.
   */
  private static final int WRITER_QUERY_ROWS = 500;

  private volatile long number = EVERYTHING;

  /** No open transaction can still commit a row with this id or a lower one. */
  private long stableId = EVERYTHING;

  /** The value of {@code stableId} as soon as all tracked writers have ended. */
  private long next = EVERYTHING;

  /** The watermark before a full scan. */
  private long beforeFullScan = EVERYTHING;

  private Set<String> writers = Set.of();
  private long highestSeen = EVERYTHING;
  private int seen;
  private long lastWriterQueryNs;
  private long lastFullScanNs;

  IntakeLowWatermark(long nowNs) {
    this.lastWriterQueryNs = nowNs;
    this.lastFullScanNs = nowNs;
  }

  /** Returns the watermark. Only rows with a higher id need to be read. */
  long number() {
    return number;
  }

  /** Resets all state, because the database may have been replaced. */
  void reset() {
    number = EVERYTHING;
    stableId = EVERYTHING;
    next = EVERYTHING;
    highestSeen = EVERYTHING;
    writers = Set.of();
  }

  /** Begins a poll. Returns true if the writing transactions should be queried first. */
  boolean beginPoll(long nowNs) {
    if (nowNs - lastFullScanNs >= FULL_SCAN_INTERVAL_NS) {
      lastFullScanNs = nowNs;
      beforeFullScan = number;
      number = EVERYTHING;
    }
    boolean queryWriters =
        highestSeen > stableId
            && (seen >= WRITER_QUERY_ROWS || nowNs - lastWriterQueryNs >= WRITER_QUERY_INTERVAL_NS);
    if (queryWriters) {
      lastWriterQueryNs = nowNs;
      seen = 0;
    }
    return queryWriters;
  }

  /**
   * Takes the transactions that currently hold the table's insert lock. If all previously tracked
   * ones have ended, advances {@code stableId} and tracks the current ones.
   */
  void onWriters(Set<String> now) {
    if (Collections.disjoint(writers, now)) {
      stableId = next;
      next = highestSeen;
      writers = now;
    }
  }

  /** Records the rows that a poll found, in id order. */
  void endPoll(List<IntakeRow> found) {
    if (found.isEmpty()) {
      number = stableId;
      return;
    }
    if (found.getFirst().id() <= beforeFullScan) {
      // The full scan found a row at or below the watermark, as after a restart of the id sequence.
      reset();
    }
    beforeFullScan = EVERYTHING;
    seen += found.size();
    highestSeen = Math.max(highestSeen, found.getLast().id());
    number = Math.min(stableId, found.getFirst().id() - 1);
  }
}
