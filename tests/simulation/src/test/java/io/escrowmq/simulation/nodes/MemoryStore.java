package io.escrowmq.simulation.nodes;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.util.concurrent.CompletionStage;

/** An in-memory store that outlives its node, and whose unsynced batches a power cut drops. */
final class MemoryStore extends ForwardingStorage {

  private final InMemoryStorage contents;
  private final StorageSettings settings;
  private final StorageContext context;

  /** The contents at the last sync: a copy if unsynced batches have followed. */
  private InMemoryStorage synced;

  private long messagesAfterWrite;

  MemoryStore(InMemoryStorage contents, StorageSettings settings, StorageContext context) {
    super(contents);
    this.contents = contents;
    this.settings = settings;
    this.context = context;
    this.synced = contents;
  }

  @Override
  public synchronized CompletionStage<WriteReceipt> write(WriteBatch batch) {
    boolean durable = batch.durability().orElse(settings.durability()) != Durability.WRITTEN;
    if (!durable && !hasUnsyncedBatches()) {
      synced = contents.copyInline(settings, context);
    }
    CompletionStage<WriteReceipt> receipt = contents.write(batch);
    messagesAfterWrite = messages();
    // As in the real engines, a batch that is not applied syncs nothing.
    var _ = receipt.thenAccept(it -> synced = durable && it.applied() ? contents : synced);
    return receipt;
  }

  synchronized boolean hasUnsyncedBatches() {
    // Messages that have gone since the last write were deleted by retention, which syncs first.
    return !synced.equals(contents) && messages() == messagesAfterWrite;
  }

  private long messages() {
    return contents.maintenance().verify().records();
  }

  synchronized MemoryStore afterPowerCut() {
    return new MemoryStore(synced, settings, context);
  }

  @Override
  public synchronized void close() {
    synced = contents;
  }
}
