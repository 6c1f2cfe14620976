package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.storage.commitlog.ReplicaEngine;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Storage} that a broker uses on the leader. It rejects reads and writes when this
 * member does not lead. Closing this view does not close the underlying store. Thread-safe.
 */
final class LeaderStorage extends AssembledStorage {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderStorage.class);

  /**
   * The maximum time that closing waits for writes in flight. Longer than a write can wait for its
   * outcome after the leadership is lost.
   */
  private static final long CLOSE_TIMEOUT_SECONDS = 10;

  private static final Set<Capability> CAPABILITIES =
      Set.of(
          Capability.PUSH_NOTIFICATIONS,
          Capability.REPLICATION,
          Capability.LARGE_BATCHES,
          Capability.RETENTION_GUARD,
          Capability.RECORD_BATCHES);

  private final ReplicaEngine engine;
  private final long epoch;
  private final ReplicatingOutput output;
  private final LeaderReadGuard reads;
  private final AtomicLong inFlight = new AtomicLong();
  private final CompletableFuture<Boolean> idle = new CompletableFuture<>();

  /** Creates the view for the given leader epoch, or for {@link ReplicatingOutput#ANY} epoch. */
  LeaderStorage(ReplicaEngine engine, ReplicatingOutput output, TimeSource time, long epoch) {
    this(engine, output, time, epoch, new LeaderReadGuard(output, epoch));
  }

  private LeaderStorage(
      ReplicaEngine engine,
      ReplicatingOutput output,
      TimeSource time,
      long epoch,
      LeaderReadGuard reads) {
    super(parts(engine, reads), time);
    this.engine = engine;
    this.epoch = epoch;
    this.output = output;
    this.reads = reads;
  }

  private static Parts parts(ReplicaEngine engine, LeaderReadGuard reads) {
    Storage store = engine.storage();
    return new Parts(
        reads.checked(MessageLog.class, store.log()),
        reads.checked(Escrow.class, store.escrow()),
        reads.checked(Tables.class, store.tables()),
        reads.checked(MessageIndex.class, store.index()),
        new GuardedMaintenance(store.maintenance(), store.tables(), reads),
        engine.snapshots());
  }

  @Override
  public Set<Capability> capabilities() {
    return CAPABILITIES;
  }

  @Override
  public Set<Mishap> survives(Durability durability) {
    return output.survives();
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    inFlight.incrementAndGet();
    if (reads.isClosed()) {
      finished();
      return CompletableFuture.failedStage(new StorageException.Closed());
    }
    boolean taken = false;
    try {
      CompletionStage<WriteReceipt> receipt = engine.write(batch, epoch);
      taken = true;
      // Returns the original stage, because a derived stage would wrap the store's exceptions.
      var _ = receipt.whenComplete((result, failure) -> finished());
      return receipt;
    } finally {
      if (!taken) {
        finished();
      }
    }
  }

  @Override
  public void close() {
    reads.close();
    if (inFlight.get() == 0) {
      idle.complete(true);
    }
    try {
      idle.get(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      LOG.warn(
          "timed out closing the leader's view of the store: {} writes are still in flight",
          inFlight.get());
    } catch (ExecutionException e) {
      throw new IllegalStateException("unexpected failure while awaiting the writes in flight", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void finished() {
    if (inFlight.decrementAndGet() == 0 && reads.isClosed()) {
      idle.complete(true);
    }
  }

  private record GuardedMaintenance(Maintenance maintenance, Tables tables, LeaderReadGuard reads)
      implements Maintenance {

    private Maintenance open() {
      reads.checkOpen();
      return maintenance;
    }

    @Override
    public void retain() {
      open().retain();
    }

    @Override
    public Registration readBy(QueueReaders readers) {
      return open().readBy(new LeaderTermReaders(readers, reads, tables));
    }

    @Override
    public Optional<RetentionClock> clock() {
      return open().clock();
    }

    @Override
    public Optional<StallLog> stalls() {
      return maintenance.stalls();
    }

    @Override
    public void checkpoint() {
      open().checkpoint();
    }

    @Override
    public Verification verify() {
      return open().verify();
    }

    @Override
    public StorageUsage usage() {
      return open().usage();
    }

    @Override
    public Map<String, Long> statistics() {
      return open().statistics();
    }

    @Override
    public StorageHealth health() {
      return reads.isClosed() ? StorageHealth.CLOSED : maintenance.health();
    }
  }
}
