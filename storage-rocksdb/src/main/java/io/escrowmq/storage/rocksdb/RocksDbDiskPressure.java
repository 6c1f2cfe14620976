package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.DiskUse;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Tracks how full the file system is, and which writes that level forbids. Thread-safe. */
final class RocksDbDiskPressure {

  private static final int RESERVE_DIVISOR = 10;

  /**
   * The thresholds.
   *
   * @param expirePercent the disk use from which old messages expire early
   * @param readOnlyPercent the disk use from which writes are rejected
   * @param reserveBytes writes are rejected while less than this is free (or less than a tenth of a
   *     small file system), because flushes and compactions need space
   */
  record Limits(int expirePercent, int readOnlyPercent, long reserveBytes) {}

  private final Disk disk;
  private final Path directory;
  private final Limits limits;
  private volatile DiskUse use;

  RocksDbDiskPressure(Disk disk, Path directory, Limits limits) {
    this.disk = disk;
    this.directory = directory;
    this.limits = limits;
    this.use = DiskUse.unknown(directory);
  }

  void sample() throws IOException {
    use = DiskUse.of(disk, directory);
  }

  DiskUse use() {
    return use;
  }

  /** Returns whether old messages should expire early. */
  boolean isHigh() {
    return use.percent() >= limits.expirePercent() || refusal().isPresent();
  }

  /** Returns the reason why messages are currently rejected, if they are. */
  Optional<StorageException> refusal() {
    DiskUse last = use;
    if (last.percent() >= limits.readOnlyPercent()) {
      return Optional.of(last.atLimit(limits.readOnlyPercent()));
    }
    boolean percentOff = limits.readOnlyPercent() > 100;
    long reserve = Math.min(limits.reserveBytes(), last.totalBytes() / RESERVE_DIVISOR);
    if (!percentOff && last.totalBytes() > 0 && last.usableBytes() < reserve) {
      return Optional.of(
          last.full(
              "has "
                  + last.usableBytes()
                  + " bytes left, but "
                  + reserve
                  + " bytes must be kept free"));
    }
    return Optional.empty();
  }

  /**
   * Returns the reason why even small batches are rejected, if they are. The remaining space is
   * reserved for flushes and compactions, because running out of space in one of them fails the
   * store until it is reopened.
   */
  Optional<StorageException> smallBatchRefusal() {
    DiskUse last = use;
    long minBytes = Math.min(limits.reserveBytes(), last.totalBytes() / RESERVE_DIVISOR) / 2;
    return limits.readOnlyPercent() <= 100 && last.usableBytes() < minBytes
        ? refusal()
        : Optional.empty();
  }
}
