package io.escrowmq.broker.delays;

import io.escrowmq.broker.runtime.BrokerCounters;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.writes.ScheduledHold;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Receipts;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases the due messages of a {@link DelayWindow}. The queues share each batch equally, so that
 * one queue's backlog delays no other queue. After a failure, a queue writes ever smaller batches
 * of its own, until the refused message is alone and moves to the {@link RefusedHolds}. Releases
 * are idempotent. Not thread-safe; blocks.
 */
final class DelayReleaser {

  static final int MAX_BATCH_MESSAGES = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(DelayReleaser.class);

  /** The batch limit of a queue with a blocked key, whose messages are read for their keys. */
  private static final int MAX_INSPECTED_MESSAGES = 50;

  /**
   * With this many refused and blocked messages, the queues that have any wait for their retries.
   */
  private static final int MAX_REFUSED = 20_000;

  /** A queue's first refused message keeps its place this often, in case the cause is brief. */
  private static final int MAX_FAILURES_IN_ORDER = 3;

  private final Storage storage;
  private final DelayWindow window;
  private final BrokerCounters counters;
  private final TimeSource time;
  private long batches;
  private int refusedCount;

  /** Follows the number of messages that fit into a batch, so that few sizes are read in vain. */
  private int takeLimit = MAX_BATCH_MESSAGES;

  private record Release(QueueSchedule queue, ScheduledHold hold) {}

  DelayReleaser(Storage storage, DelayWindow window, BrokerCounters counters, TimeSource time) {
    this.storage = storage;
    this.window = window;
    this.counters = counters;
    this.time = time;
  }

  /**
   * Returns the number of messages whose release has failed, or that wait behind such a message.
   */
  long failingCount() {
    return window.queues().stream()
        .mapToLong(it -> it.refused.size() + (it.backoff.pauseMs() > 0 ? it.size() : 0L))
        .sum();
  }

  /** Returns the time of the next release or retry. */
  long nextAtMs() {
    return window.queues().stream()
        .mapToLong(it -> Math.min(readyAtMs(it), it.refused.retryAtMs()))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  private long readyAtMs(QueueSchedule queue) {
    return refusedCount >= MAX_REFUSED && queue.refused.size() > 0
        ? Long.MAX_VALUE
        : Math.max(window.firstAtMs(queue), queue.backoff.retryAtMs());
  }

  /** Gives each queue one turn. Returns false if nothing was due. */
  boolean releaseDue(long nowMs) {
    refusedCount = window.queues().stream().mapToInt(it -> it.refused.size()).sum();
    List<QueueSchedule> retried =
        window.queues().stream().filter(it -> it.refused.retryAtMs() <= nowMs).toList();
    retried.forEach(this::retry);
    List<QueueSchedule> ready =
        window.queues().stream()
            .filter(it -> readyAtMs(it) <= nowMs)
            .sorted(Comparator.comparingLong(it -> it.lastBatch))
            .toList();
    List<QueueSchedule> alone =
        ready.stream().filter(it -> it.batchLimit < MAX_BATCH_MESSAGES).toList();
    release(
        take(
            ready.stream().filter(it -> it.batchLimit == MAX_BATCH_MESSAGES).toList(),
            takeLimit,
            nowMs));
    alone.forEach(it -> release(take(List.of(it), Math.min(takeLimit, it.batchLimit), nowMs)));
    return !ready.isEmpty() || !retried.isEmpty();
  }

  private List<Release> take(List<QueueSchedule> ready, int limit, long nowMs) {
    List<Release> taken = new ArrayList<>();
    Deque<QueueSchedule> turns = new ArrayDeque<>(ready);
    while (!turns.isEmpty() && taken.size() < limit) {
      QueueSchedule queue = turns.removeFirst();
      taken.add(new Release(queue, queue.removeFirst()));
      if (window.firstAtMs(queue) <= nowMs) {
        turns.addLast(queue);
      }
    }
    return taken;
  }

  private void release(List<Release> taken) {
    List<Release> batch = firstBatchOf(taken);
    if (batch.isEmpty()) {
      return;
    }
    batches++;
    Optional<Throwable> failure = write(batch.stream().map(Release::hold).sorted().toList());
    Map<QueueSchedule, Integer> counts = new LinkedHashMap<>();
    batch.forEach(it -> counts.merge(it.queue, 1, Integer::sum));
    counts.keySet().forEach(it -> it.lastBatch = batches);
    if (failure.isEmpty()) {
      counts.keySet().forEach(DelayReleaser::onReleased);
      return;
    }
    putBack(batch);
    counts.forEach((queue, count) -> queue.batchLimit = Math.max(1, count / 2));
    if (!Receipts.isBatchSpecific(failure.get())) {
      if (failingCount() == 0) {
        LOG.warn(
            "delayed messages cannot be delivered: {}. They stay in the store, and delivery is retried until it succeeds",
            failure.get().getMessage());
      }
      counts.keySet().forEach(it -> it.backoff.onFailure(time.nowMs()));
    } else if (batch.size() == 1) {
      onRefused(batch.getFirst(), failure.get());
    }
  }

  /** Returns the releases that fit into one batch and are not blocked, and keeps the others. */
  private List<Release> firstBatchOf(List<Release> taken) {
    try {
      List<Release> free = new ArrayList<>();
      for (Release it : taken) {
        RefusedHolds refused = it.queue.refused;
        if (!refused.blocksKeys() || !refused.addIfBlocked(it.hold, orderingKeyOf(it.hold))) {
          free.add(it);
        }
      }
      if (free.isEmpty()) {
        return free;
      }
      List<Release> batch =
          StoreWrites.splitByHeldBytes(storage, free, it -> it.hold.id()).getFirst();
      putBack(free.subList(batch.size(), free.size()));
      takeLimit =
          Math.min(MAX_BATCH_MESSAGES, 2 * (batch.size() < free.size() ? batch.size() : takeLimit));
      return batch;
    } catch (RuntimeException e) {
      putBack(taken);
      throw e;
    }
  }

  private static void putBack(List<Release> releases) {
    releases.forEach(it -> it.queue.add(it.hold));
  }

  private static void onReleased(QueueSchedule queue) {
    queue.backoff.reset();
    queue.batchLimit =
        Math.min(
            2 * queue.batchLimit,
            queue.refused.blocksKeys() ? MAX_INSPECTED_MESSAGES : MAX_BATCH_MESSAGES);
  }

  private void onRefused(Release release, Throwable failure) {
    QueueSchedule queue = release.queue;
    boolean first = queue.refused.size() == 0;
    if (first && queue.backoff.failures() < MAX_FAILURES_IN_ORDER) {
      queue.backoff.onFailure(time.nowMs());
      return;
    }
    String key = orderingKeyOf(release.hold);
    queue.refused.add(queue.removeFirst(), key, time.nowMs());
    queue.backoff.reset();
    if (first) {
      LOG.warn(
          "the store refuses to release the delayed message with hold id {} to queue {}: {}. The message is retried, and later messages with its ordering key wait. Further refusals in this queue are not logged",
          release.hold.id(),
          queue.queue,
          failure.getMessage());
    }
  }

  private void retry(QueueSchedule queue) {
    if (write(List.of(queue.refused.next())).isPresent()) {
      queue.refused.onRetryFailed(time.nowMs());
    } else {
      queue.refused.onRetrySucceeded().forEach(queue::add);
    }
  }

  private String orderingKeyOf(ScheduledHold hold) {
    try {
      return storage
          .escrow()
          .get(hold.id())
          .flatMap(held -> held.message().property(PropertyNames.ORDERING_KEY))
          .orElse("");
    } catch (StorageException.Corrupt e) {
      LOG.warn(
          "the ordering key of delayed message {} cannot be read: {}", hold.id(), e.getMessage());
      return "";
    }
  }

  /** Releases the holds, and returns the store's failure. */
  private Optional<Throwable> write(List<ScheduledHold> holds) {
    WriteBatch.Builder batch = WriteBatch.builder();
    holds.forEach(it -> batch.add(new Mutation.Release(it.id())));
    return BrokerExceptions.await(
        Receipts.whenSettled(
                BrokerExceptions.translateStage(() -> storage.write(batch.build())),
                (receipt, _) -> count(receipt))
            .handle((_, failure) -> Optional.ofNullable(failure)));
  }

  private void count(@Nullable WriteReceipt receipt) {
    if (receipt == null) {
      counters.backgroundErrors.increment();
    } else {
      counters.releasedDelayed.add(
          receipt.outcomes().stream().filter(it -> it.result() == Outcome.Result.APPLIED).count());
    }
  }
}
