package io.escrowmq.storage.rocksdb;

import java.util.List;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the hold indexes after many deletions. Holds are deleted at the front of their indexes, where every scan starts, so tombstones would slow all scans down; RocksDB itself triggers compaction only by size.
 */
record Compaction(Database database, Holds holds) {

  private static final Logger LOG = LoggerFactory.getLogger(Compaction.class);
  private static final long MOST_DELETIONS = 50_000;
  private static final List<Family> ORDERED = List.of(Family.DUE, Family.KINDS, Family.DECIDED_AT);

  /**
   * Compacts the ordered hold families if they have accumulated enough deletions.
   */
  void runIfDue() {
    if (holds.deletions() < MOST_DELETIONS) {
      return;
    }
    holds.takeDeletions();
    try {
      for (Family family : ORDERED) {
        database.compact(family);
      }
    } catch (RocksDBException e) {
      LOG.warn("compacting the indexes of holds failed and will be retried", e);
    }
  }
}
