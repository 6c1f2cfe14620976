package io.escrowmq.rocksdb.files;

import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.Priority;
import org.rocksdb.RateLimiter;

/**
 * Keeps RocksDB's flushes and compactions from delaying the syncs of a log on the same disk. Use
 * only for a database whose writers never wait for compactions. Close the pacer after the database.
 */
public final class BackgroundWritePacer implements AutoCloseable {

  private static final long MAX_BYTES_PER_SECOND = 128L << 20;

  /** The refill period of the rate limiter. This period limits a burst to 640 KiB. */
  private static final long REFILL_MICROS = 5_000;

  /** A file is written back in steps of this size, instead of all at once when it is synced. */
  private static final long BYTES_PER_SYNC = 512L << 10;

  private final RateLimiter limiter = new RateLimiter(MAX_BYTES_PER_SECOND, REFILL_MICROS);

  /**
   * Limits the write rate of the database, and gives the compaction threads of the process the
   * lowest CPU priority. Flushes keep their priority, because checkpoints wait for them. The I/O
   * priority is not lowered, because a file system's journal can make the log's sync wait for the
   * compactions' writes.
   */
  public void applyTo(DBOptions options) {
    options.setRateLimiter(limiter).setBytesPerSync(BYTES_PER_SYNC);
    Env.getDefault().lowerThreadPoolCPUPriority(Priority.LOW);
  }

  @Override
  public void close() {
    limiter.close();
  }
}
