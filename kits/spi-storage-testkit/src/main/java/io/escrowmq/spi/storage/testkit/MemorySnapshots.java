package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StoreReads;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.function.Function;

/** Takes snapshots by copying the collections. */
record MemorySnapshots(
    MemoryStoreLock storeLock, MemoryContents contents, TimeSource time, Duration decisionRetention)
    implements Snapshots.OfReads {

  private record SnapshotReads(MessageLog log, Escrow escrow, Tables tables)
      implements StoreReads {}

  @Override
  public <T> T read(Function<StoreReads, T> reader) {
    MemoryContents now = storeLock.withLock(contents::copy);
    MemoryStoreLock open = new MemoryStoreLock();
    MemoryWriter writer = new MemoryWriter(now, time, decisionRetention);
    return reader.apply(
        new SnapshotReads(
            new MemoryLog(open, now),
            new MemoryEscrow(open, now, writer),
            new MemoryTables(open, now)));
  }
}
