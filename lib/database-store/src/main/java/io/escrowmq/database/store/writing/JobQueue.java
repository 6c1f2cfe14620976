package io.escrowmq.database.store.writing;

import io.escrowmq.spi.storage.StorageException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The queue of jobs for the writer, bounded by their memory. Thread-safe; adding never blocks. */
public final class JobQueue {

  private static final Duration RETRY_AFTER = Duration.ofMillis(20);

  /** How long patient batches wait to share the commit of a batch that a client waits for. */
  private static final long LINGER_NS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final int MAX_LINGERING_BATCHES = 64;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition arrived = lock.newCondition();
  private final Deque<WriterJob> pending = new ArrayDeque<>();
  private final Limits limits;
  private long pendingBytes;
  private boolean closed;

  /** When the newest batch was accepted, if that batch is patient. */
  private @Nullable Long patientAcceptedNs;

  /** Whether the last patient batch had a successor in time. Otherwise, lingering only delays. */
  private boolean lingers;

  /** The most mutations and bytes that share a commit, and the most bytes that may wait. */
  public record Limits(int groupRows, long groupBytes, long pendingBytes) {}

  public JobQueue(Limits limits) {
    this.limits = limits;
  }

  /** Adds a job, and waits for the result that the job completes, rethrowing any failure. */
  public <T> T run(WriterJob job, CompletableFuture<T> result) {
    add(job);
    try {
      return result.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StorageException cause ? cause : e;
    }
  }

  /**
   * Adds a job.
   *
   * @throws StorageException.Overloaded if the queue is full
   * @throws StorageException.Closed if the store was closed
   */
  public void add(WriterJob job) {
    lock.lock();
    try {
      if (closed) {
        throw new StorageException.Closed();
      }
      if (pendingBytes + job.bytes() > limits.pendingBytes()) {
        throw new StorageException.Overloaded(
            "the database does not keep up: " + pendingBytes + " bytes are waiting to be written",
            RETRY_AFTER);
      }
      pendingBytes += job.bytes();
      pending.add(job);
      if (job instanceof WriterJob.Write write) {
        if (patientAcceptedNs != null) {
          lingers = write.acceptedNs() - patientAcceptedNs < LINGER_NS;
        }
        patientAcceptedNs = write.batch().patient() ? write.acceptedNs() : null;
      }
      arrived.signal();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Takes the next group: a single maintenance job, or as many batches as can share a commit. Waits
   * for the first job.
   *
   * @return empty if no job arrived in time, or if the queue is closed and drained
   */
  public List<WriterJob> take(long waitMs) {
    lock.lock();
    try {
      long leftNs = TimeUnit.MILLISECONDS.toNanos(waitMs);
      while (pending.isEmpty() && !closed && leftNs > 0) {
        leftNs = arrived.awaitNanos(leftNs);
      }
      leftNs = lingers ? LINGER_NS : 0;
      while (leftNs > 0 && !closed && hasOnlyPatientBatches()) {
        leftNs = arrived.awaitNanos(leftNs);
      }
      return group();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Removes the batches that were accepted before the given time, so that the writer never sees
   * them.
   */
  public List<WriterJob.Write> removeAcceptedBefore(long acceptedBeforeNs) {
    lock.lock();
    try {
      List<WriterJob.Write> removed = new ArrayList<>();
      for (Iterator<WriterJob> all = pending.iterator(); all.hasNext(); ) {
        if (all.next() instanceof WriterJob.Write write) {
          if (write.acceptedNs() - acceptedBeforeNs >= 0) {
            break;
          }
          removed.add(write);
          pendingBytes -= write.bytes();
          all.remove();
        }
      }
      return removed;
    } finally {
      lock.unlock();
    }
  }

  /** Returns taken batches to the head of the queue, even if the queue is full or closed. */
  void putBack(List<WriterJob.Write> batches) {
    lock.lock();
    try {
      for (WriterJob.Write batch : batches.reversed()) {
        pending.addFirst(batch);
        pendingBytes += batch.bytes();
      }
    } finally {
      lock.unlock();
    }
  }

  public Limits limits() {
    return limits;
  }

  /** Stops accepting jobs. Returns true for the first caller only. */
  public boolean close() {
    return locked(() -> {
      boolean first = !closed;
      closed = true;
      arrived.signal();
      return first;
    });
  }

  public boolean isClosed() {
    return locked(() -> closed);
  }

  /** Whether the queue is closed and empty. */
  public boolean isDrained() {
    return locked(() -> closed && pending.isEmpty());
  }

  /** Returns the total message, key and value bytes in the queue. */
  public long pendingBytes() {
    return locked(() -> pendingBytes);
  }

  private <T> T locked(Supplier<T> action) {
    lock.lock();
    try {
      return action.get();
    } finally {
      lock.unlock();
    }
  }

  private boolean hasOnlyPatientBatches() {
    if (pending.size() > MAX_LINGERING_BATCHES) {
      return false;
    }
    for (WriterJob job : pending) {
      if (!(job instanceof WriterJob.Write write && write.batch().patient())) {
        return false;
      }
    }
    return !pending.isEmpty();
  }

  private List<WriterJob> group() {
    List<WriterJob> group = new ArrayList<>();
    long bytes = 0;
    int rows = 0;
    while (!pending.isEmpty()) {
      WriterJob next = pending.getFirst();
      bytes += next.bytes();
      rows += next instanceof WriterJob.Write write ? write.batch().mutations().size() : 0;
      boolean full = bytes > limits.groupBytes() || rows > limits.groupRows();
      boolean alone = !(next instanceof WriterJob.Write);
      if (!group.isEmpty() && (full || alone)) {
        break;
      }
      group.add(pending.removeFirst());
      pendingBytes -= next.bytes();
      if (alone) {
        break;
      }
    }
    return group;
  }
}
