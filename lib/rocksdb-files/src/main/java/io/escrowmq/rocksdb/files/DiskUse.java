package io.escrowmq.rocksdb.files;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageUsage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/** A sample of how full a store's file system is. The total size is 0 before the first sample. */
public record DiskUse(Path directory, long usableBytes, long totalBytes) {

  /** Returns the value before the first sample, which counts as an empty disk. */
  public static DiskUse unknown(Path directory) {
    return new DiskUse(directory, Long.MAX_VALUE, 0);
  }

  public static DiskUse of(Disk disk, Path directory) throws IOException {
    return new DiskUse(directory, disk.usableBytes(directory), disk.totalBytes(directory));
  }

  public int percent() {
    return totalBytes <= 0 ? 0 : (int) (100 - 100.0 * usableBytes / totalBytes);
  }

  /** Returns the usage of a store of the given size on this file system. */
  public StorageUsage usage(long usedBytes) {
    boolean sampled = totalBytes > 0;
    return new StorageUsage(
        OptionalLong.of(usedBytes),
        sampled ? OptionalLong.of(usableBytes) : OptionalLong.empty(),
        sampled ? OptionalLong.of(totalBytes) : OptionalLong.empty(),
        OptionalLong.of(percent()));
  }

  /** Returns the error for a write that is rejected because disk use has reached the limit. */
  public StorageException atLimit(int limitPercent) {
    return full("is " + percent() + " % full, the limit is " + limitPercent + " %");
  }

  public StorageException full(String problem) {
    return new StorageException.Full("the file system of " + directory + " " + problem);
  }

  /**
   * Returns the health of an open store on this file system.
   *
   * @param failure the store's permanent write failure, if any
   * @param refusal the reason why the store rejects messages, if any
   * @param high whether disk use is so high that old messages expire early
   */
  public StorageHealth health(
      Optional<StorageException> failure, Optional<StorageException> refusal, boolean high) {
    if (failure.isPresent()) {
      return health(StorageHealth.State.READ_ONLY, failure.get());
    }
    if (refusal.isPresent()) {
      return health(StorageHealth.State.FULL, refusal.get());
    }
    return high
        ? new StorageHealth(
            StorageHealth.State.DEGRADED,
            "the file system is " + percent() + " % full",
            "Free disk space, let slow consumers catch up, or shorten the retention. The"
                + " oldest messages are deleted early; unread ones only if you have configured"
                + " that.")
        : StorageHealth.UP;
  }

  private static StorageHealth health(StorageHealth.State state, StorageException reason) {
    return new StorageHealth(state, String.valueOf(reason.getMessage()), reason.remedy());
  }
}
