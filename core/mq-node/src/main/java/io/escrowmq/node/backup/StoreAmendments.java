package io.escrowmq.node.backup;

import io.escrowmq.archive.catalog.ArchiveIdentityRow;
import io.escrowmq.broker.StoredAddresses;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.incarnations.DatabaseChangeDetector;
import io.escrowmq.broker.incarnations.StoreIds;
import io.escrowmq.broker.jobs.JobTable;
import io.escrowmq.broker.outbox.IntakeProgressTable;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import io.escrowmq.tx.RandomBytesSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The rows with which commands mark a closed shard as restored, or as a copy. The methods block.
 */
public final class StoreAmendments {
  private StoreAmendments() {}

  /** Whether a broker has ever opened the shard. */
  public static boolean hasIds(Storage shard) {
    return StoreIds.shardId(shard.tables()).isPresent();
  }

  /**
   * Returns the rows that record a rewind at the shard's present end.
   *
   * @param keptUntilMs a time before which the shard has all writes; 0 if none is known
   */
  public static List<Mutation> rewind(Storage shard, long keptUntilMs, TimeSource time) {
    return List.copyOf(
        RewindRows.encode(StoreRewind.atEndOf(shard.log(), keptUntilMs, time.nowMs())));
  }

  /**
   * Returns the rows that accompany the rewind of a rescued shard. The shard gives up its archive,
   * which may have messages at offsets that the shard will use again.
   */
  public static List<Mutation> rescue(
      Storage shard, int number, boolean wholeCluster, String reason, TimeSource time) {
    List<Mutation> rows = new ArrayList<>();
    ArchiveIdentityRow.copyMark(shard.tables()).ifPresent(rows::add);
    rows.add(
        new StoredAuditLog(shard, time, 0)
            .record(
                Author.of("", "command", reason),
                "cluster.rescue",
                Integer.toString(number),
                Map.of(),
                Map.of("wholeCluster", wholeCluster)));
    return shard.maintenance().clock().map(clock -> clock.preservingAges(rows)).orElse(rows);
  }

  /** Returns the rows that give a copy new ids, and keep it from acting for its original. */
  public static List<Mutation> newIds(
      Storage shard, boolean allowLinks, RandomBytesSource random, TimeSource time) {
    Tables tables = shard.tables();
    List<Mutation> rows = new ArrayList<>(JobTable.stopDeliveries(tables));
    ArchiveIdentityRow.copyMark(tables).ifPresent(rows::add);
    rows.add(StoredAddresses.deletion());
    rows.add(DatabaseChangeDetector.deletion());
    rows.add(IntakeProgressTable.nameDeletion());
    rows.add(StoreIds.linkBan(!allowLinks));
    rows.add(StoreIds.renewal(random));
    rows.add(
        new StoredAuditLog(shard, time, 0)
            .record(
                Author.of("", "command"),
                "storage.new-ids",
                StoreIds.shardId(tables).orElse(""),
                Map.of(),
                Map.of("allowLinks", allowLinks)));
    return rows;
  }

  /** Returns the id that the cluster gets from the rows of {@code newIds} for its first shard. */
  public static String clusterIdAfter(Storage firstShard, List<Mutation> newIds) {
    return StoreIds.clusterIdAfter(firstShard.tables(), newIds).orElseThrow();
  }

  /** Like the other {@code newIds}, with the machine's clock and randomness. */
  public static List<Mutation> newIds(Storage shard, boolean allowLinks) {
    return newIds(shard, allowLinks, RandomBytesSource.system(), TimeSource.system());
  }
}
