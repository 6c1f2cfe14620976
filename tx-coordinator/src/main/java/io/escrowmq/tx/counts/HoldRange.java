package io.escrowmq.tx.counts;

import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.UndecidedCount;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The counts of the transactions in one range of hold ids.
 *
 * @param holds the number of holds that were read
 * @param validUntilMs the time from which the counts may be wrong without a reported change
 */
record HoldRange(int holds, List<UndecidedCount> counts, long readAtMs, long validUntilMs) {

  static final HoldRange UNREAD = new HoldRange(0, List.of(), 0, Long.MIN_VALUE);

  /** A connected producer would have received a due check-back within this time. */
  private static final long OVERDUE_MS = 10_000;

  /** The opening of a younger transaction may be reported after the read that has seen it. */
  private static final long SETTLED_MS = 2_000;

  /** A write can be applied after it has failed, and is then never reported. */
  private static final long MAX_AGE_MS = Duration.ofMinutes(5).toMillis();

  static HoldRange of(
      int holds, List<TransactionEntry> entries, Predicate<String> rollbackRefused, long nowMs) {
    long validUntilMs = nowMs + MAX_AGE_MS;
    for (TransactionEntry entry : entries) {
      if (Math.abs(nowMs - entry.heldAtMs()) < SETTLED_MS) {
        validUntilMs = nowMs;
      } else if (entry.state() == TransactionEntry.State.HELD && !isOverdue(entry, nowMs)) {
        validUntilMs = Math.min(validUntilMs - OVERDUE_MS, dueMs(entry)) + OVERDUE_MS;
      }
    }
    Stream<UndecidedCount> counts =
        entries.stream().map(it -> count(it, rollbackRefused.test(it.handle()), nowMs));
    return new HoldRange(holds, sum(counts), nowMs, validUntilMs);
  }

  /** Adds up the counts of each producer group and topic. */
  static List<UndecidedCount> sum(Stream<UndecidedCount> counts) {
    Map<List<String>, UndecidedCount> sums = new HashMap<>();
    counts.forEach(
        it -> sums.merge(List.of(it.producerGroup(), it.topic()), it, UndecidedCount::plus));
    return List.copyOf(sums.values());
  }

  static long holdsIn(Collection<HoldRange> ranges) {
    return ranges.stream().mapToLong(HoldRange::holds).sum();
  }

  private static UndecidedCount count(TransactionEntry entry, boolean rollbackRefused, long nowMs) {
    boolean overdue = isOverdue(entry, nowMs);
    String sender = entry.open().orElseThrow().sender();
    boolean orphaned =
        rollbackRefused
            || ((overdue || entry.attempts() > 1 || entry.state() == TransactionEntry.State.PARKED)
                && GrouplessProducer.ofTransaction(entry.producerGroup(), sender).isPresent());
    return new UndecidedCount(
        entry.producerGroup(),
        entry.topic(),
        1,
        overdue ? 1 : 0,
        orphaned ? 1 : 0,
        entry.heldAtMs());
  }

  private static boolean isOverdue(TransactionEntry entry, long nowMs) {
    return dueMs(entry) > 0 && nowMs - dueMs(entry) > OVERDUE_MS;
  }

  private static long dueMs(TransactionEntry entry) {
    return entry.open().orElseThrow().nextCheckAtMs();
  }

  boolean isValid(long nowMs) {
    return readAtMs <= nowMs && nowMs < validUntilMs;
  }

  boolean contains(String producerGroup) {
    return counts.stream().anyMatch(it -> it.producerGroup().equals(producerGroup));
  }

  HoldRange invalidated() {
    return new HoldRange(holds, counts, readAtMs, Long.MIN_VALUE);
  }
}
