package io.escrowmq.storage.jdbc.buckets;

import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Remembers the buckets (table partitions) in which queue offsets were found, so that a read from a
 * later offset queries one table instead of all. Positions increase with a queue's offsets, so no
 * later message is in an older bucket. The cache is cleared when it exceeds its limit. Thread-safe.
 */
public final class BucketFinder {

  private static final int MAX_ENTRIES = 20_000;

  private final BucketRegistry bucketRegistry;
  private final Map<QueueId, ConcurrentNavigableMap<Long, Integer>> found =
      new ConcurrentHashMap<>();
  private final AtomicInteger entries = new AtomicInteger();

  public BucketFinder(BucketRegistry bucketRegistry) {
    this.bucketRegistry = bucketRegistry;
  }

  /**
   * Returns the bucket of the nearest known offset at or below the given one. The wanted message is
   * in that bucket or a later one.
   */
  public Optional<JdbcBucket> of(QueueId queue, long offset) {
    List<JdbcBucket> all = bucketRegistry.all();
    if (all.size() == 1) {
      return Optional.of(all.getFirst());
    }
    ConcurrentNavigableMap<Long, Integer> known = found.get(queue);
    Map.Entry<Long, Integer> entry = known == null ? null : known.floorEntry(offset);
    return entry == null
        ? Optional.empty()
        : all.stream().filter(bucket -> bucket.no() == entry.getValue()).findFirst();
  }

  /** Records that an offset was found at a position. */
  public void found(QueueId queue, long offset, long position) {
    Optional<JdbcBucket> bucket = bucketRegistry.of(position);
    if (bucket.isEmpty()) {
      return;
    }
    int no = bucket.get().no();
    ConcurrentNavigableMap<Long, Integer> known =
        found.computeIfAbsent(queue, ignored -> new ConcurrentSkipListMap<>());
    Map.Entry<Long, Integer> entry = known.floorEntry(offset);
    if (entry != null && entry.getValue() == no) {
      return;
    }
    // Keep only the smallest known offset of each bucket.
    Map.Entry<Long, Integer> next = known.higherEntry(offset);
    if (next != null && next.getValue() == no) {
      known.remove(next.getKey());
      entries.decrementAndGet();
    }
    known.put(offset, no);
    if (entries.incrementAndGet() > MAX_ENTRIES) {
      entries.set(0);
      found.clear();
    }
  }
}
