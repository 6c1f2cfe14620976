package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** An open commitlog store. Thread-safe. */
final class CommitLogStorage extends AssembledStorage {

  private final Engine engine;

  CommitLogStorage(Engine engine, StorageContext context) {
    super(engine.parts(), context.time());
    this.engine = engine;
  }

  /**
   * Opens a store as specified by {@link io.escrowmq.spi.storage.StorageProvider#open}.
   */
  static CommitLogStorage open(StorageSettings settings, StorageContext context) {
    requireLocal("commitlog", settings.durability());
    return new CommitLogStorage(Engine.open(settings, context, Engine.Kind.SINGLE), context);
  }

  @Override
  public Set<Capability> capabilities() {
    return Set.of(Capability.PUSH_NOTIFICATIONS, Capability.LARGE_BATCHES);
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return engine.intake().write(batch);
  }

  /** See {@link Intake#write(WriteBatch, long)}. */
  CompletionStage<WriteReceipt> write(WriteBatch batch, long epoch) {
    return engine.intake().write(batch, epoch);
  }

  @Override
  public void close() {
    engine.close();
  }
}
