package io.escrowmq.storage.ignite;

import io.escrowmq.database.store.writing.ReceiptDispatcher;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.Tables;
import java.util.function.Function;

/**
 * Provides snapshots as read-only transactions, which take no locks. Ignite keeps the row versions
 * of an open transaction beyond its low watermark.
 */
record IgniteSnapshots(StoreReader live, StoredDecisions decisions, ReceiptDispatcher receipts)
    implements Snapshots.OfReads {

  private record SnapshotView(MessageLog log, Escrow escrow, Tables tables) implements StoreReads {}

  @Override
  public <T> T read(Function<StoreReads, T> reads) {
    return live.inLongSnapshot(reader -> {
      StoreCaches caches = new StoreCaches(0, decisions.snapshot());
      try {
        StoreRow store = StoreRow.read(reader);
        caches.heads().publish(new QueueRows(reader, caches.positions()).load(store));
        caches.holdCounts().load(reader, store);
        return reads.apply(
            new SnapshotView(
                new IgniteLog(reader, caches, receipts, () -> StorageHealth.UP),
                new IgniteEscrow(reader, caches),
                new IgniteTables(reader, false)));
      } finally {
        reader.close();
      }
    });
  }
}
