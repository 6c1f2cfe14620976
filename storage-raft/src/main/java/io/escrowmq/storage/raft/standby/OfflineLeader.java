package io.escrowmq.storage.raft.standby;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.storage.commitlog.replica.EntryId;
import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.escrowmq.storage.commitlog.replica.LogConsensus;
import io.escrowmq.storage.commitlog.replica.ReplicaCheckpoint;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/**
 * Lets an offline command write to a replica outside any Raft group, by acting as a leader that
 * commits every log chunk immediately.
 */
public final class OfflineLeader implements LogConsensus {
  private final ReplicaStore store;
  private final UnaryOperator<LogChunk> copier;
  private final Executor applier;
  private final AtomicLong index;

  private OfflineLeader(ReplicaStore store, UnaryOperator<LogChunk> copier, Executor applier) {
    this.store = store;
    this.copier = copier;
    this.applier = applier;
    this.index = new AtomicLong(store.lastCheckpoint().entry().index());
  }

  /**
   * Writes a batch durably into a store that has just been opened. Blocks.
   *
   * @param copier makes a deep copy of a chunk, whose frames are valid only while it is being
   *     proposed
   */
  public static void write(ReplicaStore store, WriteBatch batch, UnaryOperator<LogChunk> copier) {
    ReplicaCheckpoint last = store.lastCheckpoint();
    store.loaded(new ReplicaCheckpoint(last.storeId(), last.entry(), store.end(), last.first()));
    try (ExecutorService applier = Executors.newSingleThreadExecutor()) {
      store.lead(last.entry().epoch() + 1, new OfflineLeader(store, copier, applier));
      try (Storage storage = store.storage()) {
        var _ = storage.write(batch).toCompletableFuture().join();
      } catch (CompletionException e) {
        throw e.getCause() instanceof StorageException cause ? cause : e;
      } finally {
        store.follow();
      }
    }
    var _ = store.checkpoint();
  }

  @Override
  public CompletionStage<?> agree(LogChunk chunk) {
    LogChunk copy = copier.apply(chunk);
    EntryId entry = new EntryId(chunk.epoch(), index.incrementAndGet());
    return CompletableFuture.supplyAsync(() -> store.apply(entry, copy), applier);
  }

  @Override
  public boolean isCurrent() {
    return true;
  }

  @Override
  public Set<Mishap> survives() {
    return Set.of();
  }
}
