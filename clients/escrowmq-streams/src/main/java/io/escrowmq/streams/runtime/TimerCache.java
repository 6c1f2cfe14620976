package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadState;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Caches the earliest timers of one store in one partition. The other timers exist only as rows.
 * Not thread-safe.
 */
final class TimerCache {
  static final int PAGE_SIZE = 1_024;
  private static final int MAX_CACHED = 4 * PAGE_SIZE;

  private final NavigableSet<Timer> earliest = new TreeSet<>();

  /**
   * The last timer of the cached range: all timers up to this one are cached. Null until the first
   * page of timer rows has been loaded.
   */
  private @Nullable Timer horizon;

  private boolean complete;

  /**
   * The timer of one key. Timers are sorted by due time and then by key, like the rows that store
   * them.
   */
  record Timer(long dueMs, StateKey key) implements Comparable<Timer> {
    @Override
    public int compareTo(Timer other) {
      return dueMs != other.dueMs ? Long.compare(dueMs, other.dueMs) : key.compareTo(other.key);
    }
  }

  /** Creates an empty cache. {@code none} is true if the store is known to have no timers. */
  TimerCache(boolean none) {
    complete = none;
  }

  void move(StateKey key, long fromMs, long toMs) {
    if (fromMs != StateStore.NEVER) {
      earliest.remove(new Timer(fromMs, key));
    }
    Timer next = new Timer(toMs, key);
    if (toMs != StateStore.NEVER
        && (complete || (horizon != null && next.compareTo(horizon) <= 0))) {
      earliest.add(next);
    }
    if (earliest.size() > MAX_CACHED) {
      earliest.pollLast();
      horizon = earliest.last();
      complete = false;
    }
  }

  NavigableSet<Timer> earliest() {
    return earliest;
  }

  /** Returns a lower bound on the due time of all timers. */
  long firstDueMs() {
    if (!earliest.isEmpty()) {
      return earliest.first().dueMs();
    }
    if (complete) {
      return StateStore.NEVER;
    }
    return horizon == null ? Long.MIN_VALUE : horizon.dueMs();
  }

  boolean needsPage() {
    return !complete && earliest.isEmpty();
  }

  ReadState.Range nextPage(StateStore store, int partition) {
    return new ReadState.Range(
        store.timerPrefix(partition),
        horizon == null ? new byte[0] : store.timerRow(partition, horizon),
        PAGE_SIZE);
  }

  /** Adds a page of timer rows, which must have been read while nothing was uncommitted. */
  void add(StateStore store, ReadState.Page page) {
    for (ReadState.Row row : page.rows()) {
      horizon = store.timerOf(row.key());
      earliest.add(horizon);
    }
    complete = !page.more();
  }
}
