package io.escrowmq.rocksdb.files;

import org.rocksdb.Env;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;

/**
 * Lets RocksDB compact files only if the disk has space for the result. A compaction that runs out
 * of space leaves an error that fails the next atomic flush, even if there is space for the flush.
 * RocksDB checks a compaction against a limit on the total file size; this class sets how much the
 * files may grow. Thread-safe.
 */
public final class CompactionSpaceLimiter implements AutoCloseable {

  /**
   * The total size limit given to RocksDB. The files never reach this size; {@code set} reserves
   * all of it except the bytes that compactions may use. The value is below the free space that
   * {@link AutoRecoveryDisabler} makes RocksDB wait for.
   */
  private static final long LIMIT = 1L << 60;

  private final SstFileManager files;

  public CompactionSpaceLimiter() throws RocksDBException {
    files = new SstFileManager(Env.getDefault());
    files.setMaxAllowedSpaceUsage(LIMIT);
  }

  /** Returns the file manager to pass to {@link org.rocksdb.DBOptions#setSstFileManager}. */
  public SstFileManager files() {
    return files;
  }

  /** Sets the number of bytes that compactions may use. */
  public void set(long bytes) {
    files.setCompactionBufferSize(Math.max(LIMIT - files.getTotalSize() - bytes, 0));
  }

  @Override
  public void close() {
    files.close();
  }
}
