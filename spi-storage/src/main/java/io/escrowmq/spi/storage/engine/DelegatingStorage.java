package io.escrowmq.spi.storage.engine;

import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Ownership;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * A base class for a store that wraps another store. Every method forwards to the wrapped store, so
 * a subclass overrides only the methods that it changes.
 */
public abstract class DelegatingStorage implements Storage {

  private final Storage storage;

  protected DelegatingStorage(Storage storage) {
    this.storage = storage;
  }

  /**
   * Writes a batch atomically with additional rows that the wrapping store keeps for itself. The
   * receipt has no outcomes for the additional rows.
   *
   * @param onApplied runs if the batch was applied, before the returned stage completes unless the
   *     write is overdue; an exception from it fails the stage
   */
  protected final CompletionStage<WriteReceipt> writeWithRows(
      WriteBatch batch, List<? extends Mutation> rows, Runnable onApplied) {
    List<Mutation> mutations = new ArrayList<>(batch.mutations());
    mutations.addAll(rows);
    return Receipts.follow(
        storage.write(
            new WriteBatch(mutations, batch.durability(), batch.patient(), batch.large())),
        receipt -> {
          if (receipt.applied()) {
            onApplied.run();
          }
          return new WriteReceipt(
              receipt.applied(),
              receipt.storeTimeMs(),
              receipt.outcomes().subList(0, batch.mutations().size()));
        });
  }

  @Override
  public Set<Capability> capabilities() {
    return storage.capabilities();
  }

  @Override
  public Set<Mishap> survives(Durability durability) {
    return storage.survives(durability);
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return storage.write(batch);
  }

  @Override
  public MessageLog log() {
    return storage.log();
  }

  @Override
  public Escrow escrow() {
    return storage.escrow();
  }

  @Override
  public Tables tables() {
    return storage.tables();
  }

  @Override
  public MessageIndex index() {
    return storage.index();
  }

  @Override
  public Ownership ownership() {
    return storage.ownership();
  }

  @Override
  public Optional<Snapshots> snapshots() {
    return storage.snapshots();
  }

  @Override
  public Maintenance maintenance() {
    return storage.maintenance();
  }

  @Override
  public void close() {
    storage.close();
  }

  @Override
  public ArchiveTier archive() {
    return storage.archive();
  }
}
