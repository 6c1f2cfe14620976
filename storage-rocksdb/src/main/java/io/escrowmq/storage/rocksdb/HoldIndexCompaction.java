package io.escrowmq.storage.rocksdb;

import java.util.List;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the hold indexes after many deletions. Holds are deleted at the front of their indexes,
 * where every scan starts, so tombstones would slow all scans down; RocksDB itself triggers
 * compaction only by size.
 */
record HoldIndexCompaction(RocksDbDatabase database, HoldWriter holdWriter) {

  private static final Logger LOG = LoggerFactory.getLogger(HoldIndexCompaction.class);
  private static final long MAX_DELETIONS = 50_000;
  private static final List<StoreFamily> ORDERED =
      List.of(StoreFamily.DUE, StoreFamily.KINDS, StoreFamily.DECIDED_AT);

  /** Compacts the ordered hold families if they have accumulated enough deletions. */
  void runIfDue() {
    if (holdWriter.deletions() < MAX_DELETIONS) {
      return;
    }
    holdWriter.resetDeletions();
    try {
      for (StoreFamily family : ORDERED) {
        database.compact(family);
      }
    } catch (RocksDBException e) {
      LOG.warn(
          "compacting the hold indexes failed and will be retried after {} more deletions",
          MAX_DELETIONS,
          e);
    }
  }
}
