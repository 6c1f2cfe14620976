package io.escrowmq.simulation.nodes;

import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Completes each write before returning, so that the engine's threads cannot change the order of
 * events. Also cuts the power after a chosen write.
 */
final class SynchronousStorage extends ForwardingStorage {
  private long writesUntilPowerCut = Long.MAX_VALUE;
  private volatile boolean lastWriteIsStored;

  SynchronousStorage(Storage engine) {
    super(engine);
  }

  /**
   * Lets this many further writes succeed. The power fails during the next write, before or after
   * that write reaches the engine.
   */
  synchronized void cutPowerAfter(int writes, boolean nextIsStored) {
    writesUntilPowerCut = writes + 1L;
    lastWriteIsStored = nextIsStored;
  }

  synchronized void cutPower() {
    writesUntilPowerCut = 0;
  }

  synchronized boolean hasPower() {
    return writesUntilPowerCut > 0;
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    long remaining = countWrite();
    if (remaining > 0 || (remaining == 0 && lastWriteIsStored)) {
      CompletableFuture<WriteReceipt> write = super.write(batch).toCompletableFuture();
      var _ = write.exceptionally(_ -> null).join();
      if (remaining > 0) {
        return write;
      }
    }
    return CompletableFuture.failedFuture(new StorageException.Closed());
  }

  private synchronized long countWrite() {
    return --writesUntilPowerCut;
  }

  @Override
  public Maintenance maintenance() {
    return new PoweredMaintenance(super.maintenance(), this::hasPower);
  }

  /** Keeps the engine from deleting messages after the power cut. */
  private record PoweredMaintenance(Maintenance engine, BooleanSupplier powered)
      implements Maintenance {
    @Override
    public void retain() {
      if (powered.getAsBoolean()) {
        engine.retain();
      }
    }

    @Override
    public Registration readBy(QueueReaders readers) {
      return engine.readBy(new PoweredReaders(readers, powered));
    }

    @Override
    public Optional<RetentionClock> clock() {
      return engine.clock();
    }

    @Override
    public void checkpoint() {
      engine.checkpoint();
    }

    @Override
    public Verification verify() {
      return engine.verify();
    }

    @Override
    public StorageUsage usage() {
      return engine.usage();
    }

    @Override
    public Map<String, Long> statistics() {
      return engine.statistics();
    }

    @Override
    public StorageHealth health() {
      return engine.health();
    }
  }

  /** Ends a running retention before its deletion, if the power has failed meanwhile. */
  private record PoweredReaders(QueueReaders broker, BooleanSupplier powered)
      implements QueueReaders {
    @Override
    public void beforeDeletion(Map<QueueId, Long> deletedBelow) {
      broker.beforeDeletion(deletedBelow);
      if (!powered.getAsBoolean()) {
        throw new StorageException.Closed();
      }
    }

    @Override
    public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
      return broker.readUntil(queues);
    }

    @Override
    public Map<QueueId, Long> keptFrom(Map<QueueId, Long> expiringBelow) {
      return broker.keptFrom(expiringBelow);
    }

    @Override
    public void forgotten(Map<QueueId, QueueBounds> messages) {
      broker.forgotten(messages);
    }
  }
}
