package io.escrowmq.rocksdb.files;

import org.rocksdb.ColumnFamilyOptions;

/**
 * Keeps RocksDB from recovering by itself after a flush or a write that found no room. As soon as
 * there is room again it would write everything in memory to files: at a moment that the engine did
 * not choose, so that the files show a state that never was, and one column family after the other,
 * so that a process killed in between leaves files that contradict its log. A database that cannot
 * write stays as it is instead, readable, until it is opened again. Merges that found no room are
 * tried again all the same.
 *
 * <p>The library has no switch for this. But {@code SstFileManagerImpl::ClearError} waits until the
 * file system has room for the greatest write buffer of all column families, as {@code
 * DBImpl::Open} announced it; one that no disk has room for makes it wait for ever. The buffer
 * itself is never greater than 64 GiB and takes memory only as it fills.
 */
public final class ErrorRecovery {

  /** More than any file system has. */
  static final long MORE_THAN_A_DISK = 1L << 62;

  private ErrorRecovery() {}

  /**
   * Switches it off, for the whole database.
   *
   * @param family options of one column family, which will never fill its write buffer: give one
   *     that is small, or that is flushed for other reasons
   */
  public static ColumnFamilyOptions switchOff(ColumnFamilyOptions family) {
    return family.setWriteBufferSize(MORE_THAN_A_DISK);
  }
}
