package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.Escrow.HoldGroup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The number of holds by kind and topic. The first reader of each writer session counts the table,
 * and the writer adds the changes of every later group commit. The writer never waits for that
 * count: group numbers show which concurrent commits the count includes. Thread-safe.
 */
public final class HoldCountCache {
  /** Held during a count of the table, so that concurrent readers share one count. */
  private final Object loadLock = new Object();

  private @Nullable Map<HoldGroup, Long> counts;

  /** The newest group commit that the count of the table included. */
  private long loadedGroup;

  /** The commits during a count of the table, whose duration the socket timeout bounds. */
  private @Nullable List<Commit> commitsDuringLoad;

  /** The holds that the table had directly after the group commit with this number. */
  public record TableCount(long group, Map<HoldGroup, Long> holds) {}

  private record Commit(long group, Map<HoldGroup, Long> changes) {}

  /** Returns the counts. Blocks only if the table must be counted first. */
  public Map<HoldGroup, Long> get(Supplier<TableCount> table) {
    synchronized (loadLock) {
      synchronized (this) {
        if (counts != null) {
          return Map.copyOf(counts);
        }
        commitsDuringLoad = new ArrayList<>();
      }
      try {
        return install(table.get());
      } finally {
        synchronized (this) {
          commitsDuringLoad = null;
        }
      }
    }
  }

  private synchronized Map<HoldGroup, Long> install(TableCount count) {
    if (commitsDuringLoad != null) {
      counts = new HashMap<>(count.holds());
      loadedGroup = count.group();
      commitsDuringLoad.forEach(this::apply);
    }
    return Map.copyOf(counts == null ? count.holds() : counts);
  }

  /** Adds the changes of a committed group. Must be called before its receipts are completed. */
  synchronized void committed(long group, Map<HoldGroup, Long> changes) {
    Commit commit = new Commit(group, changes);
    if (commitsDuringLoad != null && !changes.isEmpty()) {
      commitsDuringLoad.add(commit);
    }
    apply(commit);
  }

  private void apply(Commit commit) {
    Map<HoldGroup, Long> known = counts;
    if (known == null || commit.group() <= loadedGroup) {
      return;
    }
    commit
        .changes()
        .forEach((key, change) -> {
          long count = known.merge(key, change, Long::sum);
          if (count == 0) {
            known.remove(key);
          } else if (count < 0) {
            // Another program has inserted holds.
            counts = null;
          }
        });
  }

  /**
   * Discards the counts, including a count in progress. A new writer session calls this method,
   * because the database may have a commit whose outcome was unknown, or lack non-durable commits.
   */
  synchronized void reset() {
    counts = null;
    commitsDuringLoad = null;
  }
}
