package io.escrowmq.broker.delays;

import io.escrowmq.broker.writes.ScheduledHold;
import io.escrowmq.broker.writes.WrittenHold;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The delayed messages that are due before a horizon, sorted for each queue. One scan reads each
 * hold once. The store sorts the holds of one time by id, so none of them can be released until the
 * scan has passed that time.
 *
 * <p>Beyond the capacity, the longest queue leaves its later holds in the store, and a second scan,
 * the refill, reads them again when that queue has run empty. Not thread-safe; blocks.
 */
final class DelayWindow {

  private static final int MAX_LOOKUP_PAGE = 100;
  private static final Comparator<ScheduledHold> STORE_ORDER =
      Comparator.comparingLong(ScheduledHold::atMs).thenComparing(ScheduledHold::id);

  private final Storage storage;
  private final long capacity;
  private final Map<QueueId, QueueSchedule> queues = new LinkedHashMap<>();
  private DueScan scan = new DueScan(Long.MIN_VALUE);
  private @Nullable DueScan refill;
  private long refillBeforeMs;

  DelayWindow(Storage storage, long capacity) {
    this.storage = storage;
    this.capacity = capacity;
  }

  Collection<QueueSchedule> queues() {
    return queues.values();
  }

  /** Returns when the queue's first hold may be released; {@link Long#MAX_VALUE} if unknown. */
  long firstAtMs(QueueSchedule queue) {
    return queue.firstAtMs(
        scan.completeBeforeMs(), refill == null ? Long.MAX_VALUE : refill.completeBeforeMs());
  }

  void clear() {
    queues.clear();
    refill = null;
    scan = new DueScan(Long.MIN_VALUE);
  }

  /** Reads the holds from a delivery time on again, because some of them were not reported. */
  void rewindTo(long fromMs) {
    if (fromMs <= scan.completeBeforeMs()) {
      scan = new DueScan(fromMs);
    }
  }

  /**
   * Rewinds to the store's earliest hold before the given time, by which all known holds must have
   * been released. The scan misses holds if it reads a table that a restore has not filled yet.
   */
  void rewindToMissed(long beforeMs) {
    storage
        .escrow()
        .due(HoldKind.DELAY, Optional.empty(), beforeMs, 1)
        .forEach(missed -> rewindTo(missed.wakeAtMs()));
  }

  /** Reads at most one page of each scan. */
  void read(long horizonMs) {
    scan.nextPage(storage.escrow(), horizonMs).forEach(this::add);
    if (refill == null && queues().stream().anyMatch(QueueSchedule::needsRefill)) {
      long fromMs = Long.MAX_VALUE;
      for (QueueSchedule queue : queues()) {
        fromMs = Math.min(fromMs, queue.beginRefill());
      }
      refill = new DueScan(fromMs);
      refillBeforeMs = scan.completeBeforeMs() + 1;
    }
    if (refill != null) {
      refill(refill);
    }
  }

  boolean hasUnread(long horizonMs) {
    return scan.completeBeforeMs() < horizonMs || refill != null;
  }

  private void refill(DueScan running) {
    long beforeMs =
        Math.min(
            refillBeforeMs,
            queues().stream().mapToLong(QueueSchedule::refillEndMs).max().orElse(Long.MIN_VALUE));
    for (HoldEntry entry : running.nextPage(storage.escrow(), beforeMs)) {
      QueueSchedule queue = queues.get(entry.queue());
      ScheduledHold hold = ScheduledHold.of(entry);
      if (queue != null && queue.isInRefill(hold)) {
        queue.add(hold);
      }
    }
    if (running.completeBeforeMs() >= beforeMs) {
      queues().forEach(QueueSchedule::endRefill);
      refill = null;
    }
  }

  /** Adds new holds that the scan may have passed. */
  void addAll(List<WrittenHold> written) {
    NavigableSet<ScheduledHold> unread = new TreeSet<>(STORE_ORDER);
    for (WrittenHold one : written) {
      QueueId queue = one.queue();
      if (queue == null) {
        unread.add(one.hold());
      } else {
        queues.computeIfAbsent(queue, QueueSchedule::new).add(one.hold());
      }
    }
    while (!unread.isEmpty()) {
      lookUp(unread);
    }
  }

  /** Reads one page from the first hold on, and removes the holds that the page covers. */
  private void lookUp(NavigableSet<ScheduledHold> unread) {
    int limit = Math.min(unread.size(), MAX_LOOKUP_PAGE);
    List<HoldEntry> page =
        storage
            .escrow()
            .due(
                HoldKind.DELAY,
                Optional.of(DueScan.cursorBefore(unread.first())),
                unread.last().atMs() + 1,
                limit);
    page.stream().filter(entry -> unread.contains(ScheduledHold.of(entry))).forEach(this::add);
    (page.size() < limit ? unread : unread.headSet(ScheduledHold.of(page.getLast()), true)).clear();
  }

  private void add(HoldEntry entry) {
    queues.computeIfAbsent(entry.queue(), QueueSchedule::new).add(ScheduledHold.of(entry));
  }

  /**
   * Drops idle queues, and the holds beyond the capacity. Returns the number of remaining holds.
   */
  long trim() {
    queues().removeIf(QueueSchedule::isIdle);
    long size = queues().stream().mapToLong(QueueSchedule::size).sum();
    while (size > Math.max(capacity, queues.size())) {
      QueueSchedule longest =
          Collections.max(queues(), Comparator.comparingInt(QueueSchedule::size));
      size -= longest.size();
      longest.dropLaterHalf();
      size += longest.size();
    }
    return size;
  }
}
