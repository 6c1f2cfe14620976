package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.streams.runtime.resources.ResourceShare;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Loads the state of keys into a task runner's memory, and keeps that memory within its limit. Not
 * thread-safe.
 */
final class StateCache {
  private final Function<List<Take.Held>, RemoteStateReader> broker;
  private final ResourceShare resources;
  private final Set<KeyToLoad> toLoad = new LinkedHashSet<>();
  private long limitBytes;

  private record KeyToLoad(StorePartition part, StateKey key) {}

  StateCache(Function<List<Take.Held>, RemoteStateReader> broker, ResourceShare resources) {
    this.broker = broker;
    this.resources = resources;
  }

  void request(StorePartition part, StateKey key) {
    if (part.needsLoad(key)) {
      toLoad.add(new KeyToLoad(part, key));
    }
  }

  /**
   * Loads the requested keys. Blocks. The stored values are current even while a commit is in
   * flight, because keys with uncommitted changes are never evicted and so are never loaded.
   *
   * @param mayRerun whether the batch can be rerun with fewer events if memory is insufficient
   */
  void load(boolean mayRerun) {
    if (!toLoad.isEmpty()) {
      long unusedBytes = resources.await(() -> loadRequested(mayRerun));
    }
  }

  /** Loads the keys in {@code toLoad} from the broker, and returns their approximate heap size. */
  private long loadRequested(boolean mayRerun) {
    List<KeyToLoad> all = List.copyOf(toLoad);
    toLoad.clear();
    List<ReadState.Range> ranges =
        all.stream().map(it -> it.part().store.range(it.part().partition(), it.key())).toList();
    RemoteStateReader stored = stored(all.stream().map(KeyToLoad::part));
    long bytes = 0;
    int next = 0;
    while (next < all.size()) {
      if (mayRerun && bytes > Math.max(limitBytes, ReadState.MAX_BYTES)) {
        throw new CommitBatch.RerunException("");
      }
      for (ReadState.Page page : stored.firstPages(ranges.subList(next, ranges.size()))) {
        bytes +=
            all.get(next)
                .part()
                .add(all.get(next).key(), stored.allRows(ranges.get(next), page))
                .sizeBytes();
        next++;
      }
    }
    all.stream()
        .map(KeyToLoad::part)
        .filter(StorePartition::needsScan)
        .findFirst()
        .ifPresent(this::scan);
    return bytes;
  }

  private void scan(StorePartition part) {
    ReadState.Page page =
        stored(Stream.of(part))
            .pages(List.of(StateStore.rangeOf(part.store.prefix(part.partition()))))
            .get(0);
    part.onScanned(page, limitBytes / Layout.PARTITIONS / StateChangelog.HEAP_FACTOR);
  }

  private void restoreChangelogs(List<StorePartition> parts) {
    RemoteStateReader stored = stored(parts.stream());
    List<ReadState.Range> ranges =
        parts.stream()
            .map(it -> StateStore.rangeOf(it.store.segmentPrefix(it.partition())))
            .toList();
    List<ReadState.Page> pages = stored.pages(ranges);
    for (int i = 0; i < parts.size(); i++) {
      parts.get(i).changelog.restore(stored.allRows(ranges.get(i), pages.get(i)));
    }
  }

  private RemoteStateReader stored(Stream<StorePartition> parts) {
    return broker.apply(
        parts.map(it -> it.task).distinct().map(ActiveTask::heldAsCommitted).toList());
  }

  /**
   * Forgets the keys that were requested but not loaded. Called when a batch is rolled back or the
   * runner's tasks have changed.
   */
  void clearRequests() {
    toLoad.clear();
  }

  /**
   * Loads the next timers of the given stores, and at the first call also their changelogs. Must be
   * called only while nothing is uncommitted. Blocks.
   */
  void loadTimers(List<StorePartition> parts) {
    restoreChangelogs(parts.stream().filter(it -> it.changelog.needsRestore()).toList());
    List<ReadState.Page> pages =
        stored(parts.stream())
            .pages(
                parts.stream()
                    .map(it -> it.timerCache.nextPage(it.store, it.partition()))
                    .toList());
    for (int i = 0; i < parts.size(); i++) {
      parts.get(i).timerCache.add(parts.get(i).store, pages.get(i));
      parts.get(i).changelog.offerTimers();
    }
  }

  /**
   * Evicts keys if the cached state exceeds the task runner's memory limit. Called between two
   * batches.
   */
  void shrink(AssignedTasks assigned, long committedBatch) {
    long usedBytes = 0;
    List<StateChangelog> changelogs = assigned.changelogs();
    for (ActiveTask task : assigned.partitions()) {
      for (StorePartition part : task.stores) {
        part.dropEmptied(committedBatch);
        usedBytes += part.sizeBytes();
      }
    }
    limitBytes = resources.stateLimitBytes(usedBytes);
    // Keys that are stored in a changelog cannot be evicted, so all changelogs together are limited
    // to half of the memory.
    changelogs.forEach(
        it -> it.limitTo(limitBytes / 2 / StateChangelog.HEAP_FACTOR / changelogs.size()));
    if (usedBytes > limitBytes) {
      double kept = 0.9 * (double) limitBytes / (double) usedBytes;
      for (ActiveTask task : assigned.partitions()) {
        task.stores.forEach(
            part -> part.shrinkTo((long) ((double) part.sizeBytes() * kept), committedBatch));
      }
    }
  }
}
