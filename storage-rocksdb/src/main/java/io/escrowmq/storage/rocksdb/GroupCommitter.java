package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AppendListeners;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.spi.storage.engine.Threads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single thread that evaluates batches and writes them to RocksDB with group commit. The
 * batches that are waiting when a write ends form the next group, so no timer is needed. Between
 * groups, the thread also runs short maintenance tasks.
 */
final class GroupCommitter implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(GroupCommitter.class);
  private static final int MAX_BATCHES_PER_GROUP = 4096;

  private final MutationApplier mutationApplier;
  private final RocksDbAdmissionControl admission;
  private final AppendListeners listeners;
  private final int groupBytes;
  private final Queue<QueuedBatch> waiting = new ConcurrentLinkedQueue<>();
  private final Queue<Task<?>> tasks = new ConcurrentLinkedQueue<>();
  private final Signal signal = new Signal();
  private final Thread thread = Thread.ofPlatform().name("rocksdb-committer").unstarted(this::run);
  private volatile Counters counters = new Counters(0, 0, 0);
  private volatile boolean stopping;
  private volatile boolean stopped;

  @FunctionalInterface
  interface Action<T> {
    T run() throws RocksDBException;
  }

  private record Task<T>(Action<T> action, CompletableFuture<T> done) {
    void run() throws RocksDBException {
      done.complete(action.run());
    }
  }

  /** A batch and its result; the receipt is null if the batch was refused. */
  private record DecidedBatch(
      QueuedBatch batch, @Nullable WriteReceipt receipt, @Nullable StorageException refusal) {
    void complete() {
      if (receipt == null) {
        batch.receipt().completeExceptionally(refusal);
      } else {
        batch.receipt().complete(receipt);
      }
    }
  }

  record Counters(long groups, long syncs, long batches) {
    private Counters with(int batchesOfGroup, boolean sync) {
      return new Counters(groups + 1, syncs + (sync ? 1 : 0), batches + batchesOfGroup);
    }
  }

  GroupCommitter(
      MutationApplier mutationApplier,
      RocksDbAdmissionControl admission,
      AppendListeners listeners,
      RocksDbOptions options) {
    this.mutationApplier = mutationApplier;
    this.admission = admission;
    this.listeners = listeners;
    this.groupBytes = options.groupBytes();
  }

  void start() {
    thread.start();
  }

  Counters counters() {
    return counters;
  }

  /** Queues a batch. Its receipt is completed on the committer's thread. */
  void submit(QueuedBatch batch) {
    waiting.add(batch);
    if (stopped) {
      rejectPending();
    } else {
      signal.raise();
    }
  }

  /** Runs an action between two groups and waits for its result. */
  <T> T call(Action<T> action) {
    CompletableFuture<T> done = new CompletableFuture<>();
    tasks.add(new Task<>(action, done));
    if (stopped) {
      rejectPending();
    } else {
      signal.raise();
    }
    try {
      return done.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StorageException cause ? cause : e;
    }
  }

  /**
   * Writes the changes that a maintenance task has collected. May be called only from an action
   * passed to {@link #call}.
   */
  void commitTask(boolean sync) throws RocksDBException {
    var _ = mutationApplier.commit(sync);
  }

  /** Completes all accepted batches, and stops. */
  @Override
  public void close() {
    stopping = true;
    signal.raise();
    Threads.awaitEnd(thread);
  }

  private void run() {
    try {
      while (!isFinished()) {
        boolean worked = commitGroup();
        worked |= runTask();
        if (!worked) {
          signal.await(this::hasWork);
        }
      }
    } catch (RuntimeException | Error e) {
      LOG.error("the group commit thread failed", e);
      admission.fail(RocksDbFailures.writing(e));
    } finally {
      stopped = true;
      rejectPending();
    }
  }

  private boolean isFinished() {
    return stopping && waiting.isEmpty() && tasks.isEmpty();
  }

  private boolean hasWork() {
    return stopping || !waiting.isEmpty() || !tasks.isEmpty();
  }

  private boolean commitGroup() {
    QueuedBatch next = waiting.poll();
    if (next == null) {
      return false;
    }
    if (admission.failure().isPresent()) {
      next.receipt().completeExceptionally(admission.failure().get());
      return true;
    }
    List<DecidedBatch> group = new ArrayList<>();
    List<QueuedBatch> taken = new ArrayList<>();
    try {
      boolean sync = false;
      while (next != null) {
        taken.add(next);
        group.add(decide(next));
        sync |= next.sync();
        boolean full =
            mutationApplier.sizeBytes() >= groupBytes || group.size() >= MAX_BATCHES_PER_GROUP;
        next = full ? null : waiting.poll();
      }
      Map<QueueId, Long> grown = mutationApplier.commit(sync);
      counters = counters.with(group.size(), sync);
      group.forEach(DecidedBatch::complete);
      listeners.announce(grown);
    } catch (RocksDBException | RuntimeException | Error e) {
      StorageException failure = fail(e);
      taken.forEach(batch -> batch.receipt().completeExceptionally(failure));
    }
    return true;
  }

  private DecidedBatch decide(QueuedBatch batch) throws RocksDBException {
    try {
      return new DecidedBatch(batch, mutationApplier.decide(batch), null);
    } catch (StorageException.Fenced | StorageException.TooLarge refused) {
      return new DecidedBatch(batch, null, refused);
    }
  }

  private boolean runTask() {
    Task<?> task = tasks.poll();
    if (task == null) {
      return false;
    }
    Optional<StorageException> failed = admission.failure();
    if (failed.isPresent()) {
      task.done().completeExceptionally(failed.get());
      return true;
    }
    try {
      task.run();
    } catch (RocksDBException | RuntimeException | Error e) {
      task.done().completeExceptionally(fail(e));
    }
    return true;
  }

  /**
   * Makes the store read-only, because the in-memory state already includes the changes of the
   * failed write.
   */
  private StorageException fail(Throwable e) {
    StorageException failure =
        e instanceof StorageException.Corrupt corrupt ? corrupt : RocksDbFailures.writing(e);
    LOG.error("a write failed; the store is read-only until it is reopened", e);
    admission.fail(failure);
    return failure;
  }

  private void rejectPending() {
    StorageException reason = admission.failure().orElseGet(StorageException.Closed::new);
    for (QueuedBatch batch = waiting.poll(); batch != null; batch = waiting.poll()) {
      batch.receipt().completeExceptionally(reason);
    }
    for (Task<?> task = tasks.poll(); task != null; task = tasks.poll()) {
      task.done().completeExceptionally(reason);
    }
  }
}
