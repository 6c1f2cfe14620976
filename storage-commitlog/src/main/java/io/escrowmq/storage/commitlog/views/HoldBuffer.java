package io.escrowmq.storage.commitlog.views;

import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the live holds that are not in the database yet. Most transactions are decided within
 * milliseconds, so their holds never reach the database and need no deletion. The other holds are
 * written when {@link #MAX_HOLDS} newer ones have arrived, or at the next checkpoint, because a
 * restart replays only the log after the checkpoint.
 *
 * <p>The sequencer stages changes and publishes them in an order that lets a reader, which checks
 * here first and the database second, find every live hold: new holds are added before the database
 * write, and evicted or decided holds are removed after it. Lookups are thread-safe.
 */
final class HoldBuffer {

  /**
   * The maximum number of buffered holds. A checkpoint writes them all at once, which takes about
   * 15 ms at this limit.
   */
  static final int MAX_HOLDS = 8192;

  private final ConcurrentHashMap<HoldId, HoldRow> published = new ConcurrentHashMap<>();
  private final Map<HoldId, Optional<HoldRow>> staged = new HashMap<>();
  private final ArrayDeque<HoldId> oldestFirst = new ArrayDeque<>();
  private final Set<HoldId> evicted = new HashSet<>();

  @Nullable HoldRow find(HoldId id) {
    return published.get(id);
  }

  /** Visits all holds in one pass, which also finds a hold whose kind changes meanwhile. */
  void forEach(BiConsumer<HoldId, HoldRow> visitor) {
    published.forEach(visitor);
  }

  /** Visits the holds of a kind, in no particular order. */
  void forEach(HoldKind kind, BiConsumer<HoldId, HoldRow> visitor) {
    published.forEach((id, row) -> {
      if (row.entry().kind() == kind) {
        visitor.accept(id, row);
      }
    });
  }

  /** Returns whether the hold is buffered once all staged changes are published. Sequencer only. */
  boolean contains(HoldId id) {
    Optional<HoldRow> change = staged.get(id);
    return change == null ? published.containsKey(id) : change.isPresent();
  }

  void add(HoldId id, HoldRow row) {
    staged.put(id, Optional.of(row));
    oldestFirst.add(id);
  }

  /** Stages a change of a buffered hold. */
  void replace(HoldId id, HoldRow row) {
    staged.put(id, Optional.of(row));
  }

  /** Stages the removal of a buffered hold. */
  void remove(HoldId id) {
    staged.put(id, Optional.empty());
  }

  /** Publishes the new holds. This is the first step of publishing. */
  void publishNew() {
    staged.forEach((id, row) -> row.ifPresent(live -> published.put(id, live)));
  }

  /**
   * Passes holds to {@code database} for writing: either all buffered holds, or the oldest ones in
   * excess of {@link #MAX_HOLDS}. This is the second step of publishing.
   */
  void evict(boolean all, BiConsumer<HoldId, HoldRow> database) {
    int stay = all ? 0 : MAX_HOLDS;
    while (oldestFirst.size() > stay) {
      HoldId id = oldestFirst.remove();
      HoldRow row = published.get(id);
      if (row != null && contains(id) && evicted.add(id)) {
        database.accept(id, row);
      }
    }
  }

  /**
   * Removes the holds that were evicted or decided. This is the last step, after the database
   * write.
   */
  void removeOld() {
    staged.forEach((id, row) -> {
      if (row.isEmpty()) {
        published.remove(id);
      }
    });
    evicted.forEach(published::remove);
    staged.clear();
    evicted.clear();
  }
}
