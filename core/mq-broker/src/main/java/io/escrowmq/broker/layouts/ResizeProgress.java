package io.escrowmq.broker.layouts;

import io.escrowmq.broker.layouts.LayoutRow.Epoch;
import io.escrowmq.broker.layouts.ResizeWait.Reason;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.ToLongFunction;

/** A group's progress through the epochs before a topic's layout, on all shards. Thread-safe. */
final class ResizeProgress {

  /** A shard's oldest epoch that a group has not finished. */
  record Unfinished(int epoch, int shard, Reason reason, long messages) {}

  /**
   * The progress on one shard.
   *
   * @param unread the oldest epoch that the group's positions have not passed
   * @param epochByKey the oldest epoch in which a key has a recorded message
   */
  record OfShard(Unfinished unfinished, Unfinished unread, Map<Long, Integer> epochByKey) {

    /**
     * @param queues the number of queues that the group can finish
     */
    static OfShard of(int shard, LayoutRow row, int queues, IntFunction<QueueProgress> progress) {
      Map<Long, Integer> epochByKey = new HashMap<>();
      for (Epoch epoch : row.epochs()) {
        for (int queue = 0; queue < Math.min(queues, epoch.ends().size()); queue++) {
          long end = epoch.end(queue);
          progress
              .apply(queue)
              .firstByKey()
              .forEach((key, first) -> {
                if (first < end) {
                  epochByKey.putIfAbsent(key, epoch.number());
                }
              });
        }
      }
      return new OfShard(
          oldest(shard, row, queues, progress, QueueProgress::committed),
          oldest(shard, row, queues, progress, QueueProgress::position),
          epochByKey);
    }

    private static Unfinished oldest(
        int shard,
        LayoutRow row,
        int queues,
        IntFunction<QueueProgress> progress,
        ToLongFunction<QueueProgress> offset) {
      for (Epoch epoch : row.epochs()) {
        if (epoch.ends().contains(LayoutRow.OPEN)) {
          return new Unfinished(epoch.number(), shard, Reason.TRANSACTIONS, 0);
        }
        long messages = 0;
        for (int queue = 0; queue < Math.min(queues, epoch.ends().size()); queue++) {
          messages += Math.max(0, epoch.end(queue) - offset.applyAsLong(progress.apply(queue)));
        }
        if (messages > 0) {
          return new Unfinished(epoch.number(), shard, Reason.BACKLOG, messages);
        }
      }
      return new Unfinished(row.currentEpoch(), shard, Reason.SHARD, 0);
    }
  }

  final LayoutRow row;
  final long readAtMs;

  /** Both lists are ordered by epoch, and omit the shards that have reached the layout's own. */
  final List<Unfinished> unfinished;

  final List<Unfinished> unread;
  final Map<Long, Integer> epochByKey = new HashMap<>();

  /** Whether the progress must be read again. It still applies to shards that cannot be read. */
  volatile boolean stale;

  private final Map<Integer, KeyLimits> limitsByQueue = new ConcurrentHashMap<>();

  ResizeProgress(LayoutRow row, List<OfShard> shards, long readAtMs) {
    this.row = row;
    this.readAtMs = readAtMs;
    this.unfinished = earlier(shards.stream().map(OfShard::unfinished).toList());
    this.unread = earlier(shards.stream().map(OfShard::unread).toList());
    shards.forEach(
        it -> it.epochByKey().forEach((key, epoch) -> epochByKey.merge(key, epoch, Math::min)));
    epochByKey.values().removeIf(epoch -> epoch >= row.currentEpoch());
  }

  private List<Unfinished> earlier(List<Unfinished> all) {
    return all.stream()
        .filter(it -> it.epoch() < row.currentEpoch())
        .sorted(Comparator.comparingInt(Unfinished::epoch))
        .toList();
  }

  boolean isComplete() {
    return unfinished.isEmpty() && epochByKey.isEmpty();
  }

  /** Returns the first epoch of a list, or else that of the layout. */
  int epochOf(List<Unfinished> list) {
    return list.isEmpty() ? row.currentEpoch() : list.getFirst().epoch();
  }

  long limitOf(List<Unfinished> list, int queue) {
    return list.isEmpty() ? ResizeGate.NO_LIMIT : row.limit(queue, epochOf(list));
  }

  KeyLimits keyLimits(int queue) {
    return limitsByQueue.computeIfAbsent(
        queue,
        _ -> {
          Map<Long, Long> byKey = new HashMap<>();
          epochByKey.forEach((key, epoch) -> byKey.put(key, row.limit(queue, epoch)));
          return new KeyLimits(limitOf(unread, queue), byKey);
        });
  }

  /** Whether this progress lets a message pass that the earlier one has stopped. */
  boolean releasesAfter(ResizeProgress before) {
    return before.epochOf(before.unfinished) < epochOf(unfinished)
        || before.epochOf(before.unread) < epochOf(unread)
        || !before.epochByKey.equals(epochByKey);
  }
}
