package io.escrowmq.rocksdb.files;

import org.rocksdb.Env;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileManager;

/**
 * Lets RocksDB merge files only where there is room for the result. A merge that runs out of room
 * leaves an error behind, with which the next atomic flush fails although there is room for it. The
 * library compares what a merge needs with a limit on the size of its files; this one says by how
 * much they may grow. Thread-safe.
 */
public final class MergeRoom implements AutoCloseable {

  /** Never reached by files, and less than what {@link ErrorRecovery} waits for. */
  private static final long LIMIT = 1L << 60;

  private final SstFileManager files;

  public MergeRoom() throws RocksDBException {
    files = new SstFileManager(Env.getDefault());
    files.setMaxAllowedSpaceUsage(LIMIT);
  }

  /** For {@link org.rocksdb.DBOptions#setSstFileManager}. */
  public SstFileManager files() {
    return files;
  }

  /** So much may merges take from now on. */
  public void set(long bytes) {
    files.setCompactionBufferSize(Math.max(LIMIT - files.getTotalSize() - bytes, 0));
  }

  @Override
  public void close() {
    files.close();
  }
}
