package io.escrowmq.database.store.writing;

import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Receipts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fails writes at their deadline while the database hangs because it is stopped, unreachable or
 * blocked by another session's lock. Queued writes are removed and certainly did not happen. For
 * writes that the writer has sent to the database, only the wait ends: the failure carries the real
 * outcome. New writes are rejected until the database responds again, so at most one group is
 * overdue. Thread-safe.
 */
public final class WriteDeadlineWatchdog implements AutoCloseable {

  private static final int CHECKS_PER_DEADLINE = 50;

  private final JobQueue jobs;
  private final ReceiptDispatcher receiptDispatcher;
  private final StoreHealthTracker healthTracker;
  private final TimeSource time;
  private final long deadlineNs;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("database-storage-watchdog").factory());
  private @Nullable Work work;
  private long lastCheckNs;

  public WriteDeadlineWatchdog(
      JobQueue jobs,
      ReceiptDispatcher receiptDispatcher,
      StoreHealthTracker healthTracker,
      TimeSource time,
      long deadlineMs) {
    this.jobs = jobs;
    this.receiptDispatcher = receiptDispatcher;
    this.healthTracker = healthTracker;
    this.time = time;
    this.deadlineNs = TimeUnit.MILLISECONDS.toNanos(deadlineMs);
    this.lastCheckNs = time.nanos();
  }

  /** The jobs that the writer is currently processing. */
  private record Work(List<WriterJob> writerJobs, long sinceNs) {}

  /**
   * Prepares a batch and queues it for the writer. A rejection of either step fails the returned
   * stage.
   */
  public CompletionStage<WriteReceipt> submit(Supplier<PreparedBatch> preparation) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    try {
      PreparedBatch batch = preparation.get();
      if (healthTracker.isDown() && !jobs.isClosed()) {
        throw WriteFailures.notWritten(healthTracker.reason());
      }
      if (receiptDispatcher.hasOverdue() && !jobs.isClosed()) {
        // The batch may be derived from memory that lacks the overdue writes.
        throw WriteFailures.withoutStack(Receipts.behindOverdueWrite());
      }
      jobs.add(new WriterJob.Write(batch, receipt, time.nanos()));
    } catch (StorageException refused) {
      receipt.completeExceptionally(refused);
    }
    return receipt;
  }

  public void start() {
    long everyNs = Math.max(1_000_000, deadlineNs / CHECKS_PER_DEADLINE);
    var _ = thread.scheduleWithFixedDelay(this::check, everyNs, everyNs, TimeUnit.NANOSECONDS);
  }

  /**
   * Records that the writer starts to process these jobs; none if it only checks the connection.
   */
  public synchronized void workStarted(List<WriterJob> jobs) {
    work = new Work(jobs, time.nanos());
  }

  /** Returns to the queue the batches of the group that did not fit into its transaction. */
  public synchronized void deferRest(List<WriterJob.Write> group, PreparedGroup prepared) {
    List<WriterJob.Write> rest = group.subList(prepared.group().size(), group.size());
    if (!rest.isEmpty()) {
      jobs.putBack(rest);
      work = work == null ? null : new Work(List.copyOf(prepared.group()), work.sinceNs);
    }
  }

  /** Records that the writer has finished. */
  public synchronized void workFinished() {
    work = null;
    healthTracker.onResponse();
  }

  /**
   * Fails the writes that are overdue. The watchdog's thread calls this method up to 50 times per
   * deadline period.
   */
  public synchronized void check() {
    long now = time.nanos();
    boolean slept = now - lastCheckNs > deadlineNs / 5;
    lastCheckNs = now;
    if (slept) {
      // This process was paused, so the database's response may already have arrived. The next
      // check decides.
      return;
    }
    // Fail queued writes after four fifths of the deadline already. A write that started later
    // would have too little time left, and would end with an unknown outcome.
    List<WriterJob.Write> waiting = jobs.removeAcceptedBefore(now - deadlineNs / 5 * 4);
    if (!waiting.isEmpty()) {
      receiptDispatcher.fail(
          waiting,
          WriteFailures.notWritten(
              healthTracker.isDown() ? healthTracker.reason() : "the database does not keep up"));
    }
    Work current = work;
    if (current == null || now - current.sinceNs < deadlineNs / 5) {
      return;
    }
    if (now - current.sinceNs > deadlineNs) {
      healthTracker.onHang(Duration.ofNanos(now - current.sinceNs));
    }
    List<WriterJob.Write> overdue =
        current.writerJobs.stream()
            .filter(WriterJob.Write.class::isInstance)
            .map(WriterJob.Write.class::cast)
            .filter(job -> now - job.acceptedNs() > deadlineNs && !job.isCompleted())
            .toList();
    if (!overdue.isEmpty()) {
      receiptDispatcher.expire(overdue, Duration.ofNanos(deadlineNs));
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
