package io.escrowmq.broker;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.spi.storage.testkit.SparseStorage;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;

/** A store whose writes can be made to fail or to wait, and which may keep arrivals to itself. */
public final class SwitchableStorage extends SparseStorage {

  private final Set<Capability> capabilities;
  private final List<Runnable> waiting = new ArrayList<>();
  private volatile StorageException failure;
  private volatile RuntimeException logFailure;
  private volatile QueueId unreadable;
  private volatile CachedState stale;
  volatile Optional<Maintenance.Origin> origin = Optional.empty();
  volatile Optional<StorageUsage> usage = Optional.empty();
  volatile Optional<String> unwritableTable = Optional.empty();
  private volatile boolean slow;
  private volatile boolean full;
  private volatile boolean missesDeadline;
  private volatile Runnable meanwhile = () -> {};
  private volatile Optional<Durability> lastDurability = Optional.empty();
  private final List<WriteBatch> batches = new CopyOnWriteArrayList<>();

  private record CachedState(
      QueueId queue, QueueBounds bounds, Map<Escrow.HoldGroup, Long> holdCounts) {}

  public SwitchableStorage(Storage real, Set<Capability> capabilities) {
    super(real);
    this.capabilities = capabilities;
  }

  /** Every write fails from now on, without effect; null: they work again. */
  void failWith(StorageException failure) {
    this.failure = failure;
  }

  /** Makes every access to the log fail; null ends the failures. */
  void failLogWith(RuntimeException failure) {
    logFailure = failure;
  }

  @Override
  public MessageLog log() {
    if (logFailure != null) {
      throw logFailure;
    }
    MessageLog log = super.log();
    QueueId broken = unreadable;
    return broken == null && stale == null
        ? log
        : (MessageLog)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {MessageLog.class},
                (_, method, arguments) -> {
                  if (method.getName().equals("bounds")
                      && stale instanceof CachedState(var queue, var bounds, _)
                      && queue.equals(arguments[0])) {
                    return bounds;
                  }
                  if (method.getName().equals("read") && arguments[0].equals(broken)) {
                    throw new BrokerException(
                        ErrorCode.OVERLOADED, "the bucket does not answer", "Wait.");
                  }
                  return method.invoke(log, arguments);
                });
  }

  /** Sets whether the store's health reports that the store is full. */
  void setFull(boolean isFull) {
    full = isFull;
  }

  @Override
  public Maintenance maintenance() {
    Maintenance real = super.maintenance();
    return !full && origin.isEmpty() && usage.isEmpty()
        ? real
        : (Maintenance)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Maintenance.class},
                (_, method, arguments) ->
                    full && method.getName().equals("health")
                        ? new StorageHealth(StorageHealth.State.FULL, "no space", "Free some.")
                        : method.getName().equals("origin")
                            ? origin
                            : method.getName().equals("usage")
                                ? usage.orElseGet(real::usage)
                                : method.invoke(real, arguments));
  }

  @Override
  public Escrow escrow() {
    Escrow escrow = super.escrow();
    return stale == null
        ? escrow
        : (Escrow)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Escrow.class},
                (_, method, arguments) ->
                    method.getName().equals("counts") && stale != null
                        ? stale.holdCounts()
                        : method.invoke(escrow, arguments));
  }

  /**
   * Runs a write that the queue's bounds and the hold counts show only after the next write, as
   * between a database's commit and the update of the engine's caches.
   */
  void withStaleCaches(QueueId queue, Runnable write) {
    CachedState before = new CachedState(queue, log().bounds(queue), escrow().counts());
    write.run();
    stale = before;
  }

  /** Makes the reads of one queue fail, as in an outage of the archive; null for none. */
  void failReadsOf(QueueId queue) {
    unreadable = queue;
  }

  /** This happens while something is written. */
  public void meanwhile(Runnable event) {
    meanwhile = event;
  }

  /** What the last batch wanted instead of the store's own durability. */
  Optional<Durability> lastDurability() {
    return lastDurability;
  }

  /** What was written since this was asked last. */
  public List<WriteBatch> takeBatches() {
    List<WriteBatch> taken = List.copyOf(batches);
    batches.clear();
    return taken;
  }

  /** Returns, for each of the {@link #takeBatches} that deletes rows of the table, their number. */
  public List<Long> takeDeletionCounts(String table) {
    return takeBatches().stream()
        .map(batch ->
            batch.mutations().stream()
                .filter(it -> it instanceof Mutation.Delete row && row.table().equals(table))
                .count())
        .filter(count -> count > 0)
        .toList();
  }

  /** Writes take effect only at {@link #goOn}. */
  public void hold() {
    slow = true;
  }

  /** The next write fails at its deadline, and takes effect at {@link #goOn}. */
  void missDeadline() {
    missesDeadline = true;
  }

  /** What waited happens, and nothing waits any more. */
  void goOn() {
    List<Runnable> all;
    synchronized (waiting) {
      slow = false;
      all = List.copyOf(waiting);
      waiting.clear();
    }
    all.forEach(Runnable::run);
  }

  @Override
  public Set<Capability> capabilities() {
    return capabilities;
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    lastDurability = batch.durability();
    if (failure != null) {
      return CompletableFuture.failedFuture(failure);
    }
    if (batch.mutations().stream()
        .anyMatch(it ->
            it instanceof Mutation.Put put && unwritableTable.equals(Optional.of(put.table())))) {
      return CompletableFuture.failedFuture(
          StorageException.retriable("the table is locked", "Wait.", new IOException()));
    }
    stale = null;
    if (batch.equals(StoreWrites.BARRIER) && !slow) {
      // Recorded batches and missed deadlines concern the writes that change something.
      return super.write(batch);
    }
    batches.add(batch);
    meanwhile.run();
    synchronized (waiting) {
      if (!slow && !missesDeadline) {
        return super.write(unpacked(batch));
      }
      CompletableFuture<WriteReceipt> later = new CompletableFuture<>();
      waiting.add(() -> super.write(unpacked(batch)).thenAccept(later::complete));
      if (missesDeadline) {
        missesDeadline = false;
        return CompletableFuture.failedFuture(
            StorageException.overdue("no answer", "Wait.", later));
      }
      return later;
    }
  }

  /** Replaces record batches by their entries, because the in-memory engine cannot store them. */
  private WriteBatch unpacked(WriteBatch batch) {
    if (!capabilities().contains(Capability.RECORD_BATCHES)) {
      return batch;
    }
    List<Mutation> singles = new ArrayList<>();
    for (Mutation mutation : batch.mutations()) {
      if (mutation instanceof Mutation.Append append && append.message().isRecordBatch()) {
        RecordBatch.of(append.message())
            .unpack()
            .forEach(it -> singles.add(new Mutation.Append(append.queue(), it)));
      } else {
        singles.add(mutation);
      }
    }
    return singles.equals(batch.mutations()) ? batch : new WriteBatch(singles, batch.durability());
  }
}
