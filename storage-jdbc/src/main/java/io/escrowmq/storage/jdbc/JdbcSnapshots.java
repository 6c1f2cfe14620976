package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.storage.jdbc.buckets.Buckets;
import io.escrowmq.storage.jdbc.database.Connections;
import io.escrowmq.storage.jdbc.database.FrozenReads;
import io.escrowmq.storage.jdbc.rows.Heads;
import io.escrowmq.storage.jdbc.writing.Decisions;
import io.escrowmq.storage.jdbc.writing.DueFloors;
import io.escrowmq.storage.jdbc.writing.OwnerCache;
import io.escrowmq.storage.jdbc.writing.QueueEnds;
import io.escrowmq.storage.jdbc.writing.Receipts;
import io.escrowmq.storage.jdbc.writing.TailCache;
import java.util.function.Function;

/**
 * Provides snapshots by reading the tables within one transaction, with separate queue heads.
 */
record JdbcSnapshots(
    Connections connections, Buckets buckets, Decisions decisions, Receipts receipts)
    implements Snapshots.OfReads {

  private record Frozen(MessageLog log, Escrow escrow, Tables tables) implements StoreReads {}

  @Override
  public <T> T read(Function<StoreReads, T> reader) {
    try (FrozenReads reads = FrozenReads.begin(connections)) {
      OwnerCache cache =
          new OwnerCache(
              new Heads(),
              new TailCache(0),
              new DueFloors(),
              new Buckets(buckets.limits()),
              decisions);
      boolean _ =
          reads.read(handle -> {
            QueueEnds.publish(handle, connections.dialect(), cache);
            return true;
          });
      JdbcEscrow escrow = new JdbcEscrow(reads, cache);
      return reader.apply(
          new Frozen(new JdbcLog(reads, cache, receipts), escrow, new JdbcTables(reads, "mq_row")));
    }
  }
}
