package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.Take;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Loads the state of keys into a task runner's memory, and keeps that memory within its limit. Not thread-safe.
 */
final class Memory {
  private final Function<List<Take.Held>, StoredState> broker;
  private final LongSupplier limitBytes;
  private final Set<Wanted> wanted = new LinkedHashSet<>();

  private record Wanted(StorePart part, Key key) {}

  Memory(Function<List<Take.Held>, StoredState> broker, LongSupplier limitBytes) {
    this.broker = broker;
    this.limitBytes = limitBytes;
  }

  void want(StorePart part, Key key) {
    if (part.lacks(key)) {
      wanted.add(new Wanted(part, key));
    }
  }

  /**
   * Loads the requested keys. Blocks. No in-flight commit can have changed them, because keys with uncommitted changes stay in memory.
   * @param mayGiveUp whether the batch can be rerun with fewer events if memory is insufficient
   */
  void load(boolean mayGiveUp) {
    if (wanted.isEmpty()) {
      return;
    }
    List<Wanted> all = List.copyOf(wanted);
    wanted.clear();
    List<ReadState.Range> ranges =
        all.stream().map(it -> it.part().store.range(it.part().partition(), it.key())).toList();
    StoredState stored = stored(all.stream().map(Wanted::part));
    long bytes = 0;
    int next = 0;
    while (next < all.size()) {
      if (mayGiveUp && bytes > Math.max(limitBytes.getAsLong(), ReadState.MOST_BYTES)) {
        throw new Cycle.Again("");
      }
      for (ReadState.Page page : stored.some(ranges.subList(next, ranges.size()))) {
        bytes +=
            all.get(next)
                .part()
                .add(all.get(next).key(), stored.whole(ranges.get(next), page))
                .sizeBytes();
        next++;
      }
    }
  }

  private StoredState stored(Stream<StorePart> parts) {
    return broker.apply(parts.map(it -> it.task).distinct().map(Task::heldAsCommitted).toList());
  }

  /**
   * Called when a batch is rolled back.
   */
  void wantNothing() {
    wanted.clear();
  }

  /**
   * Loads the next timers of the given stores. Must be called only while nothing is uncommitted. Blocks.
   */
  void loadTimers(List<StorePart> parts) {
    List<ReadState.Page> pages =
        stored(parts.stream())
            .pages(parts.stream().map(it -> it.timers.nextPage(it.store, it.partition())).toList());
    for (int i = 0; i < parts.size(); i++) {
      parts.get(i).timers.add(parts.get(i).store, pages.get(i));
    }
  }

  /**
   * Evicts keys if the limit is exceeded. Called between two batches.
   */
  void shrink(List<Task> partitions, long committedCycle) {
    long usedBytes = 0;
    for (Task task : partitions) {
      for (StorePart part : task.stores.values()) {
        usedBytes += part.sizeBytes();
      }
    }
    long limit = limitBytes.getAsLong();
    if (usedBytes > limit) {
      double kept = 0.9 * (double) limit / (double) usedBytes;
      for (Task task : partitions) {
        task.stores
            .values()
            .forEach(
                part -> part.shrinkTo((long) ((double) part.sizeBytes() * kept), committedCycle));
      }
    }
  }
}
