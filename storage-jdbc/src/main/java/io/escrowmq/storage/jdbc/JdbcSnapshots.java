package io.escrowmq.storage.jdbc;

import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.DueTimeLowerBounds;
import io.escrowmq.database.store.writing.ReceiptDispatcher;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.database.store.writing.TailCache;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.SnapshotReads;
import io.escrowmq.storage.jdbc.writing.DeletedRowVersions;
import io.escrowmq.storage.jdbc.writing.HoldCountCache;
import io.escrowmq.storage.jdbc.writing.OwnerCache;
import io.escrowmq.storage.jdbc.writing.QueueHeadLoader;
import io.escrowmq.storage.jdbc.writing.RowQueries;
import java.util.function.Function;

/**
 * Provides snapshots by reading the tables within one transaction. Each snapshot has its own cache
 * of queue heads, separate from that of the live store.
 */
record JdbcSnapshots(
    ConnectionFactory connectionFactory,
    BucketRegistry bucketRegistry,
    StoredDecisions decisions,
    ReceiptDispatcher receiptDispatcher)
    implements Snapshots.OfReads {

  private record SnapshotView(MessageLog log, Escrow escrow, Tables tables) implements StoreReads {}

  @Override
  public <T> T read(Function<StoreReads, T> reader) {
    try (SnapshotReads reads = SnapshotReads.begin(connectionFactory)) {
      OwnerCache cache =
          new OwnerCache(
              new QueueHeadCache(),
              new TailCache(0),
              new DueTimeLowerBounds(),
              new HoldCountCache(),
              new DeletedRowVersions(),
              new BucketRegistry(bucketRegistry.limits()),
              decisions.snapshot());
      boolean _ =
          reads.read(handle -> {
            QueueHeadLoader.publish(handle, connectionFactory.dialect(), cache);
            return true;
          });
      JdbcEscrow escrow = new JdbcEscrow(reads, cache, connectionFactory.dialect());
      return reader.apply(
          new SnapshotView(
              new JdbcLog(reads, cache, receiptDispatcher, () -> StorageHealth.UP),
              escrow,
              new JdbcTables(
                  reads,
                  new RowQueries(connectionFactory.dialect(), "mq_row", cache.deletedRows()))));
    }
  }
}
