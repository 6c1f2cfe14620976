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

  private static final Set<Capability> CAPABILITIES =
      Set.of(
          Capability.PUSH_NOTIFICATIONS,
          Capability.LARGE_BATCHES,
          Capability.RECORD_BATCHES,
          Capability.RETENTION_GUARD);

  private final CommitLogRuntime commitLogRuntime;

  CommitLogStorage(CommitLogRuntime commitLogRuntime, StorageContext context) {
    super(commitLogRuntime.parts(), context.time());
    this.commitLogRuntime = commitLogRuntime;
  }

  /** Opens a store as specified by {@link io.escrowmq.spi.storage.StorageProvider#open}. */
  static CommitLogStorage open(StorageSettings settings, StorageContext context) {
    requireLocal("commitlog", settings.durability());
    return new CommitLogStorage(
        CommitLogRuntime.open(settings, context, CommitLogRuntime.EngineKind.SINGLE), context);
  }

  @Override
  public Set<Capability> capabilities() {
    return CAPABILITIES;
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return commitLogRuntime.batchSubmitter().write(batch);
  }

  @Override
  public void close() {
    commitLogRuntime.close();
  }
}
