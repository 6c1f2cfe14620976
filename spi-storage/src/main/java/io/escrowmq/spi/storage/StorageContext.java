package io.escrowmq.spi.storage;

/**
 * The environment that the server provides to an engine, which tests can replace.
 *
 * @param time the only clock that the engine may read
 * @param disk the only file access that the engine may use on its write path; ignored by engines
 *     whose library opens its own files (RocksDB, JDBC)
 */
public record StorageContext(TimeSource time, Disk disk) {

  /** The real clock and the real disk. */
  public static StorageContext system() {
    return new StorageContext(TimeSource.system(), Disk.real());
  }
}
