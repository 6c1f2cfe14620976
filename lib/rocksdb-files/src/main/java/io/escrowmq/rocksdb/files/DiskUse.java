package io.escrowmq.rocksdb.files;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** How full a store's file system was when last looked at; its size is 0 if nobody has yet. */
public record DiskUse(Path directory, long usableBytes, long totalBytes) {

  /** Before anybody looked: empty. */
  public static DiskUse unknown(Path directory) {
    return new DiskUse(directory, Long.MAX_VALUE, 0);
  }

  public static DiskUse of(Disk disk, Path directory) throws IOException {
    return new DiskUse(directory, disk.usableBytes(directory), disk.totalBytes(directory));
  }

  public int percent() {
    return totalBytes <= 0 ? 0 : (int) (100 - 100.0 * usableBytes / totalBytes);
  }

  /** Why something is refused from a limit on. */
  public StorageException atLimit(int limitPercent) {
    return full("is " + percent() + " % full, the limit is " + limitPercent + " %");
  }

  public StorageException full(String what) {
    return new StorageException.Full("the file system of " + directory + " " + what);
  }

  /**
   * The health of an open store on it, given why it writes nothing any more or refuses messages, if
   * so, and whether old ones expire early.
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
            "Free disk space, let slow consumers catch up, or shorten the retention. The oldest"
                + " messages go early, unread ones only if you have chosen that.")
        : StorageHealth.UP;
  }

  private static StorageHealth health(StorageHealth.State state, StorageException reason) {
    return new StorageHealth(state, String.valueOf(reason.getMessage()), reason.remedy());
  }
}
