package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BatchBuffer;
import java.nio.ByteBuffer;

/** The store's counters, persisted as one row. Confined to the committer. */
final class RocksDbCounters {

  private static final int BYTES = 3 * Long.BYTES + 2 * Integer.BYTES;

  private final RocksDbDatabase database;
  private final RocksDbClock clock;
  private long lastVersion;
  private long lastBucket;
  private int lastUid;
  private int lastRun;

  RocksDbCounters(RocksDbDatabase database, RocksDbClock clock) {
    this.database = database;
    this.clock = clock;
    byte[] row = database.get(StoreFamily.STORE, RocksDbKeys.state());
    if (row != null) {
      ByteBuffer fields = ByteBuffer.wrap(row);
      clock.advanceTo(fields.getLong());
      lastVersion = fields.getLong();
      lastBucket = fields.getLong();
      lastUid = fields.getInt();
      lastRun = fields.getInt();
    }
  }

  /** Returns a row version that has never been used. */
  long nextVersion() {
    return ++lastVersion;
  }

  long nextBucket() {
    return ++lastBucket;
  }

  /** Returns the number that identifies a new queue in keys. */
  int nextUid() {
    return ++lastUid;
  }

  int nextRun() {
    return ++lastRun;
  }

  /** Adds the row of counters to the pending RocksDB write. */
  void stage(BatchBuffer out) {
    byte[] row =
        ByteBuffer.allocate(BYTES)
            .putLong(clock.lastMs())
            .putLong(lastVersion)
            .putLong(lastBucket)
            .putInt(lastUid)
            .putInt(lastRun)
            .array();
    out.put(database.number(StoreFamily.STORE), RocksDbKeys.state(), row);
  }
}
