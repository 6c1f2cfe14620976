package io.escrowmq.tx.counts;

import io.escrowmq.spi.protocol.transactions.TransactionDesk.UndecidedCount;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts all undecided transactions by producer group, without keeping them in memory. The holds
 * are divided into ranges of ids, each with its counts, and a query reads only the ranges in which
 * a transaction has changed. A transaction that is opened and decided between two queries changes
 * no range. Adding and subtracting would drift, because a decision does not know whether the
 * transaction was parked at the same time.
 *
 * <p>Thread-safe. Reports of changes never block; queries do.
 */
public final class UndecidedCounter {

  private static final HoldId FIRST = new HoldId(0, 0);
  private static final int RANGE_HOLDS = 256;
  private static final int MAX_PAGE = 16 * RANGE_HOLDS;
  private static final int MAX_CHANGES = 20_000;

  /** After reading more than a page, counts are reused for this long for each hold. */
  private static final long PAUSE_NANOS_PER_HOLD = 100_000;

  private final Storage storage;
  private final TimeSource time;
  private final Function<HoldEntry, Optional<TransactionEntry>> decoder;
  private final Predicate<String> rollbackRefused;
  private final Ranges held = new Ranges(HoldKind.TRANSACTION);
  private final Ranges parked = new Ranges(HoldKind.PARKED);

  /** The changes since the last query; true for a transaction that has only been opened. */
  private final Map<HoldId, Boolean> changes = new ConcurrentHashMap<>();

  private volatile boolean overflowed;

  /**
   * @param rollbackRefused tests a handle
   */
  public UndecidedCounter(
      Storage storage,
      TimeSource time,
      Function<HoldEntry, Optional<TransactionEntry>> decoder,
      Predicate<String> rollbackRefused) {
    this.storage = storage;
    this.time = time;
    this.decoder = decoder;
    this.rollbackRefused = rollbackRefused;
  }

  /** Reports a stored transaction. */
  public void opened(HoldId id) {
    record(id, true);
  }

  /** Reports that a transaction was decided, or has moved to another shard. */
  public void closed(HoldId id) {
    if (!changes.remove(id, true)) {
      changed(id);
    }
  }

  /** Reports that a transaction's state or the time of its check-back may have changed. */
  public void changed(HoldId id) {
    record(id, false);
  }

  private void record(HoldId id, boolean isNew) {
    if (!overflowed) {
      changes.merge(id, isNew, (_, _) -> false);
      if (changes.size() > MAX_CHANGES) {
        overflowed = true;
      }
    }
  }

  /** Returns the counts of the kind {@code TRANSACTION} or {@code PARKED}. */
  public synchronized List<UndecidedCount> counts(HoldKind kind) {
    return rangesOf(kind).counts();
  }

  /** Returns the age of the oldest transaction that is not parked, or 0 if there is none. */
  public long oldestHeldMs() {
    return counts(HoldKind.TRANSACTION).stream()
        .mapToLong(it -> time.nowMs() - it.oldestMs())
        .reduce(0, Math::max);
  }

  /**
   * Returns the id after which a scan for the group's transactions should continue, or empty if the
   * group has no further ones.
   */
  public synchronized Optional<HoldId> skipOthers(
      HoldKind kind, String producerGroup, Optional<HoldId> after) {
    return rangesOf(kind).skipOthers(producerGroup, after.orElse(FIRST));
  }

  private Ranges rangesOf(HoldKind kind) {
    return kind == HoldKind.PARKED ? parked : held;
  }

  private void applyChanges() {
    for (HoldId id : List.copyOf(changes.keySet())) {
      changes.remove(id);
      held.invalidate(id);
      parked.invalidate(id);
    }
    if (overflowed) {
      overflowed = false;
      held.invalidateAll();
      parked.invalidateAll();
    }
  }

  private Stream<TransactionEntry> decode(HoldEntry hold) {
    try {
      return decoder.apply(hold).stream();
    } catch (IllegalStateException | IllegalArgumentException _) {
      // The check-back reports an unreadable hold, which must not hide the other transactions.
      return Stream.empty();
    }
  }

  /** The ranges of one kind of holds. Guarded by the counter's monitor. */
  private final class Ranges {

    private final HoldKind kind;

    /** A range begins after its key, and ends with the next key. */
    private final NavigableMap<HoldId, HoldRange> ranges =
        new TreeMap<>(Map.of(FIRST, HoldRange.UNREAD));

    private long pauseStartNanos;
    private long pauseNanos;

    Ranges(HoldKind kind) {
      this.kind = kind;
    }

    void invalidate(HoldId id) {
      ranges.compute(id.equals(FIRST) ? FIRST : ranges.lowerKey(id), (_, it) -> it.invalidated());
    }

    void invalidateAll() {
      ranges.replaceAll((_, it) -> it.invalidated());
    }

    List<UndecidedCount> counts() {
      if (time.nanos() - pauseStartNanos >= pauseNanos || pauseNanos == 0) {
        detectChanges();
        long read = 0;
        for (HoldId key = FIRST; key != null; ) {
          HoldId end = endOfInvalid(key, Integer.MAX_VALUE);
          read += key.equals(end) ? 0 : read(key, end);
          key = end == null ? null : ranges.higherKey(end);
        }
        pauseStartNanos = time.nanos();
        pauseNanos = read > MAX_PAGE ? read * PAUSE_NANOS_PER_HOLD : 0;
      }
      return HoldRange.sum(ranges.values().stream().flatMap(it -> it.counts().stream()));
    }

    Optional<HoldId> skipOthers(String producerGroup, HoldId after) {
      detectChanges();
      HoldId readUntil = FIRST;
      for (HoldId key = ranges.floorKey(after); key != null; key = ranges.higherKey(key)) {
        if (readUntil != null && key.compareTo(readUntil) >= 0) {
          readUntil = endOfInvalid(key, MAX_PAGE / RANGE_HOLDS);
          if (!key.equals(readUntil)) {
            read(key, readUntil);
          }
        }
        HoldId next = ranges.higherKey(key);
        if ((next == null || next.compareTo(after) > 0)
            && ranges.getOrDefault(key, HoldRange.UNREAD).contains(producerGroup)) {
          return Optional.of(key.compareTo(after) > 0 ? key : after);
        }
      }
      return Optional.empty();
    }

    /** The store's own count reveals the unreported changes. */
    private void detectChanges() {
      boolean quiet = changes.isEmpty();
      long stored = stored();
      long nowMs = time.nowMs();
      quiet &= changes.isEmpty() && ranges.values().stream().allMatch(it -> it.isValid(nowMs));
      applyChanges();
      if (stored == 0) {
        ranges.clear();
        ranges.put(FIRST, HoldRange.of(0, List.of(), rollbackRefused, nowMs));
      } else if (stored <= RANGE_HOLDS || (quiet && stored != HoldRange.holdsIn(ranges.values()))) {
        invalidateAll();
      }
    }

    private long stored() {
      return storage.escrow().counts().entrySet().stream()
          .filter(it -> it.getKey().kind() == kind)
          .mapToLong(Map.Entry::getValue)
          .sum();
    }

    /** Returns the key of the first valid range from the given key on, or null if there is none. */
    private @Nullable HoldId endOfInvalid(HoldId key, int maxRanges) {
      long nowMs = time.nowMs();
      int seen = 0;
      for (Map.Entry<HoldId, HoldRange> range : ranges.tailMap(key).entrySet()) {
        if (range.getValue().isValid(nowMs) || seen++ == maxRanges) {
          return range.getKey();
        }
      }
      return null;
    }

    /** Replaces the ranges between two keys, and returns the number of their holds. */
    private long read(HoldId from, @Nullable HoldId to) {
      Map<HoldId, HoldRange> old = to == null ? ranges.tailMap(from) : ranges.subMap(from, to);
      Map<HoldId, HoldRange> fresh = new TreeMap<>();
      fresh.put(from, rangeOf(List.of()));
      Escrow escrow = storage.escrow();
      int limit = (int) Math.min(MAX_PAGE, HoldRange.holdsIn(old.values()) + RANGE_HOLDS);
      HoldId after = from;
      for (boolean more = true; more; limit = MAX_PAGE) {
        List<HoldEntry> page =
            escrow.scan(kind, Optional.of(after), limit).stream()
                .takeWhile(it -> to == null || it.id().compareTo(to) <= 0)
                .toList();
        more = page.size() == limit;
        for (List<HoldEntry> holds :
            page.stream().gather(Gatherers.windowFixed(RANGE_HOLDS)).toList()) {
          fresh.put(after, rangeOf(holds));
          after = holds.getLast().id();
        }
      }
      old.clear();
      ranges.putAll(fresh);
      return HoldRange.holdsIn(fresh.values());
    }

    private HoldRange rangeOf(List<HoldEntry> holds) {
      List<TransactionEntry> entries =
          holds.stream().flatMap(UndecidedCounter.this::decode).toList();
      return HoldRange.of(holds.size(), entries, rollbackRefused, time.nowMs());
    }
  }
}
