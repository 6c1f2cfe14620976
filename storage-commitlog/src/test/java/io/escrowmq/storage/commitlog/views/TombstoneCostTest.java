package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Counts the tombstones that RocksDB steps over for the reads that the broker repeats. */
class TombstoneCostTest {
  private static final int DELETED = 500;

  @Test
  void pollsSkipDecidedHoldsAndTheDeletedRowsOfOtherTables(
      @TempDir Path directory, @TempDir Path other) throws RocksDBException {
    // The performance counters belong to the thread, so any database can read them.
    try (LogViews views = LogViews.open(directory, _ -> 0);
        RocksDB meter = RocksDB.open(other.toString())) {
      List<HoldRow> decided = IntStream.range(0, DELETED).mapToObj(i -> hold(i, 100)).toList();
      store(views, decided);
      for (HoldRow row : decided) {
        HoldId id = row.entry().id();
        views.stage(new ViewEffect.Discarded(id, row, HoldDecision.discard(1)));
        views.stage(new ViewEffect.RowDeleted("b", Bytes.utf8(id.toString())));
      }
      views.publish();
      meter.setPerfLevel(PerfLevel.ENABLE_COUNT);
      PerfContext counters = meter.getPerfContext();
      counters.reset();
      assertThat(due(views, HoldKind.DELAY)).isEmpty();
      assertThat(counters.getInternalDeleteSkippedCount()).as("first poll").isEqualTo(DELETED);

      counters.reset();
      for (HoldKind kind : HoldKind.values()) {
        assertThat(due(views, kind)).isEmpty();
        assertThat(views.holdsView().scan(kind, Optional.empty(), 10)).isEmpty();
      }
      assertThat(views.tables().scan("a", Bytes.EMPTY, Optional.empty(), 10)).isEmpty();
      assertThat(counters.getInternalDeleteSkippedCount()).isZero();

      HoldRow earlier = hold(DELETED, 50);
      store(views, List.of(earlier));
      assertThat(due(views, HoldKind.DELAY)).containsExactly(earlier.entry());
    }
  }

  private static List<HoldEntry> due(LogViews views, HoldKind kind) {
    return views.holdsView().due(kind, Optional.empty(), 200, 10);
  }

  private static void store(LogViews views, List<HoldRow> holds) {
    holds.forEach(row -> views.stage(new ViewEffect.Held(row.entry().id(), row, Optional.empty())));
    views.publish();
    views.checkpoint(new LogViews.Checkpoint(1, 1, 1, LogViews.AppliedEntry.NONE), true);
  }

  private static HoldRow hold(int number, long wakeAtMs) {
    HoldEntry entry =
        new HoldEntry(
            new HoldId(1, number),
            new QueueId("orders", 0),
            HoldKind.DELAY,
            1,
            wakeAtMs,
            Bytes.EMPTY);
    return new HoldRow(entry, new BodyRef(1, 0, 1), IndexKeys.NONE);
  }
}
