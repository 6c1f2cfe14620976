package io.escrowmq.database.store.writing;

import io.escrowmq.spi.storage.AppendListener;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.engine.AppendListeners;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/** Completes receipts and notifies listeners in commit order, on a dedicated thread. */
public final class ReceiptDispatcher implements AutoCloseable {

  private final AppendListeners listeners = new AppendListeners();
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("database-storage-receipts").factory());
  private final AtomicInteger overdue = new AtomicInteger();

  /** Completes the receipts of a committed group. */
  public void complete(PreparedGroup preparedGroup) {
    Map<QueueId, Long> grown = new LinkedHashMap<>();
    preparedGroup
        .overlay()
        .visible
        .forEach(visible -> grown.put(visible.head().queue, visible.offset() + 1));
    thread.execute(() -> {
      for (int i = 0; i < preparedGroup.group().size(); i++) {
        WriterJob.Write job = preparedGroup.group().get(i);
        switch (preparedGroup.results().get(i)) {
          case BatchResult.Receipt(var receipt) -> job.complete(receipt);
          case BatchResult.Refusal(var reason) -> job.fail(reason);
        }
      }
      listeners.announce(grown);
    });
  }

  /**
   * Notifies listeners of messages that the writer found after reconnecting, as from a commit whose
   * response was lost.
   */
  public void notifyGrown(Map<QueueId, Long> grown) {
    thread.execute(() -> listeners.announce(grown));
  }

  /** Fails the jobs of a group that was not written or whose outcome is unknown. */
  public void fail(List<WriterJob.Write> group, RuntimeException reason) {
    thread.execute(() -> group.forEach(job -> job.fail(reason)));
  }

  /**
   * Ends the callers' wait for batches in flight. Each failure carries its batch's real outcome.
   */
  public void expire(List<WriterJob.Write> group, Duration waited) {
    thread.execute(() -> {
      for (WriterJob.Write job : group) {
        if (!job.isCompleted()) {
          overdue.incrementAndGet();
          job.receipt()
              .completeExceptionally(
                  WriteFailures.unanswered(
                      waited, job.outcome().whenComplete((_, _) -> overdue.decrementAndGet())));
        }
      }
    });
  }

  /** Whether the outcome of an expired batch is still to be reported. */
  boolean hasOverdue() {
    return overdue.get() > 0;
  }

  /**
   * Returns the batches whose callers still wait, and reports the others as not written. Their
   * callers may have retried, so writing such a batch could create a duplicate.
   */
  public List<WriterJob.Write> dropExpired(List<WriterJob.Write> group) {
    Map<Boolean, List<WriterJob.Write>> byExpiry =
        group.stream().collect(Collectors.groupingBy(WriterJob.Write::isCompleted));
    List<WriterJob.Write> expired = byExpiry.get(true);
    if (expired != null) {
      fail(expired, WriteFailures.notWritten("the write's deadline has passed"));
    }
    return byExpiry.getOrDefault(false, List.of());
  }

  public Registration add(AppendListener listener) {
    return listeners.add(listener);
  }

  /** Delivers all pending notifications and stops the thread. */
  @Override
  public void close() {
    thread.close();
  }
}
