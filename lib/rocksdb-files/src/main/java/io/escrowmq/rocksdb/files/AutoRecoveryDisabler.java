package io.escrowmq.rocksdb.files;

import org.rocksdb.ColumnFamilyOptions;

/**
 * Prevents RocksDB's automatic recovery after a flush or write has run out of space. As soon as
 * space is available, that recovery would flush all memtables. The storage engine flushes only at
 * consistent points, so a flush at an arbitrary moment could persist an inconsistent state. The
 * recovery also flushes one column family at a time, so a kill in between would leave files that
 * contradict the log. Instead, a database that cannot write stays unchanged and readable until it
 * is reopened. Compactions that ran out of space are still retried.
 *
 * <p>RocksDB has no option for this. However, {@code SstFileManagerImpl::ClearError} waits until
 * the file system has space for the largest write buffer of all column families, as announced by
 * {@code DBImpl::Open}, so a buffer larger than any disk makes it wait forever. The actual buffer
 * never exceeds 64 GiB and uses memory only as it fills.
 */
public final class AutoRecoveryDisabler {

  /** A write buffer size that exceeds the capacity of any file system. */
  static final long MORE_THAN_A_DISK = 1L << 62;

  private AutoRecoveryDisabler() {}

  /**
   * Disables automatic recovery for the whole database.
   *
   * @param family the options of one column family, which will then never fill its write buffer;
   *     choose a family that is small or is flushed for other reasons
   */
  public static ColumnFamilyOptions disable(ColumnFamilyOptions family) {
    return family.setWriteBufferSize(MORE_THAN_A_DISK);
  }
}
