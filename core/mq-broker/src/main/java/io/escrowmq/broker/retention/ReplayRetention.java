package io.escrowmq.broker.retention;

import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.checkpoints.LagRecorder;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageUsage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Keeps a message for one retention after a group has finished it, so that the group can replay it
 * after a restore of its database. These messages are no backlog: they take only the part of a
 * quota and of the store that is otherwise unused, and the oldest are released first. One thread
 * measures and releases; the other methods are thread-safe. Blocks.
 */
final class ReplayRetention {

  /** The engines delete finished messages early when less of their disk is free. */
  private static final int MIN_FREE_PERCENT = 15;

  private final BlockStorage storage;
  private final TopicManager topics;
  private final LagRecorder lags;
  private final RetentionPolicy store;
  private volatile UnaryOperator<Map<QueueId, Long>> unfinishedFrom = _ -> Map.of();
  private volatile Map<QueueId, Long> releasedBelow = Map.of();
  private Map<QueueId, Part> parts = Map.of();

  /** The messages in a queue's blocks that only a replay needs. */
  record Part(QueueId queue, QueueBounds range, long bytes) {}

  ReplayRetention(
      BlockStorage storage, TopicManager topics, LagRecorder lags, RetentionPolicy store) {
    this.storage = storage;
    this.topics = topics;
    this.lags = lags;
    this.store = store;
  }

  /**
   * Must be called before the first measurement.
   *
   * @param readers returns the first offset that any reader needs, for each queue that has one
   *     below the given offset
   */
  void connect(UnaryOperator<Map<QueueId, Long>> readers) {
    unfinishedFrom = readers;
  }

  /** Only one thread may call this method. */
  void recordLags() {
    lags.record();
  }

  /** Returns the first offset to keep, for each queue that may have one below the given offset. */
  Map<QueueId, Long> keptFrom(Map<QueueId, Long> below) {
    Map<QueueId, Long> kept = lags.lowestOffsets(below);
    if (kept.isEmpty() || spareBytes() <= 0) {
      return Map.of();
    }
    kept.replaceAll((queue, offset) -> Math.max(offset, releasedBelow(queue)));
    return kept;
  }

  long releasedBelow(QueueId queue) {
    return releasedBelow.getOrDefault(queue, 0L);
  }

  /** Returns the parts of the queues that have the store's retention. */
  Map<QueueId, Part> measure() {
    Map<QueueId, Long> ends = new HashMap<>();
    storage.queuesWithBlocks().stream()
        .filter(it -> !topics.cleanupPolicyOf(it.id().topic()).isCustom())
        .forEach(it -> ends.put(it.id(), it.endOffset()));
    Map<QueueId, Long> lowest = ends.isEmpty() ? Map.of() : lags.lowestOffsets(ends);
    // A part whose time is over must not count as a backlog until its deletion.
    ends.keySet().removeIf(it -> !lowest.containsKey(it) && !parts.containsKey(it));
    if (!ends.isEmpty()) {
      ends.putAll(unfinishedFrom.apply(ends));
    }
    Map<QueueId, Part> measured = new HashMap<>();
    ends.forEach((queue, end) -> {
      long start = storage.blocksOf(queue).map(BlockQueue::startOffset).orElse(end);
      long bytes = start < end ? storage.bytesBelow(queue, end) : 0;
      if (bytes > 0) {
        measured.put(queue, new Part(queue, new QueueBounds(start, end), bytes));
      }
    });
    parts = measured;
    return measured;
  }

  /**
   * Releases the measured messages that exceed a quota or the store's spare space. Messages differ
   * in size, so the next measurement may release more.
   *
   * @param excessBytes the bytes by which each topic's parts exceed its quota
   */
  void release(Map<List<Part>, Long> excessBytes) {
    Map<QueueId, Long> released = new HashMap<>();
    excessBytes.forEach((ofTopic, excess) -> release(ofTopic, excess, released));
    if (!parts.isEmpty()) {
      List<Part> all = List.copyOf(parts.values());
      release(all, bytesOf(all) - Math.max(0, spareBytes()), released);
    }
    releasedBelow = released;
  }

  private static void release(List<Part> from, long bytes, Map<QueueId, Long> released) {
    if (bytes > 0) {
      double share = Math.min(1, (double) bytes / bytesOf(from));
      for (Part part : from) {
        long end = part.range().min() + (long) Math.ceil(share * part.range().size());
        released.merge(part.queue(), end, Math::max);
      }
    }
  }

  static long bytesOf(List<Part> parts) {
    return parts.stream().mapToLong(Part::bytes).sum();
  }

  /** Returns how much the store may grow before it deletes messages for their space. */
  private long spareBytes() {
    if (storage.maintenance().health().state() == StorageHealth.State.FULL) {
      return 0;
    }
    StorageUsage usage = storage.maintenance().usage();
    long reservedBytes = usage.diskBytes().orElse(0) / 100 * MIN_FREE_PERCENT;
    return Math.min(
        usage.freeBytes().orElse(Long.MAX_VALUE) - reservedBytes,
        store.maxBytes() - usage.usedBytes().orElse(0));
  }
}
