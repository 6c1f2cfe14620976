package io.escrowmq.storage.commitlog.log;

import io.escrowmq.rocksdb.files.DiskUse;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Tracks how full the file system is, and which writes that level forbids. Thread-safe. */
public final class DiskPressure {

  /** The thresholds, as percentages of the file system in use. */
  public record Limits(int expirePercent, int refuseSegmentPercent, int readOnlyPercent) {}

  /** The level of disk use. */
  public enum Level {
    NORMAL,
    /** Retention deletes segments early. */
    HIGH,
    /**
     * Messages are rejected; new segments may still be created for decisions and other small
     * writes.
     */
    NO_MESSAGES,
    /** No new segments are created either. */
    NO_SEGMENTS
  }

  private final Disk disk;
  private final Path directory;
  private final Limits limits;
  private final @Nullable SpareFiles spares;
  private volatile DiskUse use;

  /** Creates the tracker; {@code spares} is null for a log without spare files. */
  public DiskPressure(Disk disk, Path directory, Limits limits, @Nullable SpareFiles spares) {
    this.spares = spares;
    this.disk = disk;
    this.directory = directory;
    this.limits = limits;
    this.use = DiskUse.unknown(directory);
  }

  /**
   * Measures the disk use. If the use has reached a threshold, deletes the expired segment files
   * that are kept for recycling, and measures again.
   */
  public synchronized void sample() throws IOException {
    DiskUse sampled = DiskUse.of(disk, directory);
    boolean freed =
        spares != null
            && spares.yieldSpace(levelOf(sampled) != Level.NORMAL, sampled.usableBytes());
    use = freed ? DiskUse.of(disk, directory) : sampled;
  }

  public DiskUse use() {
    return use;
  }

  /** Returns the level of the last sample. */
  public Level level() {
    return levelOf(use);
  }

  private Level levelOf(DiskUse sampled) {
    int used = sampled.percent();
    if (used >= limits.readOnlyPercent()) {
      return Level.NO_SEGMENTS;
    }
    if (used >= limits.refuseSegmentPercent()) {
      return Level.NO_MESSAGES;
    }
    return used >= limits.expirePercent() ? Level.HIGH : Level.NORMAL;
  }

  /** Returns the reason why messages are currently rejected, if they are. */
  public Optional<StorageException> refusal() {
    return switch (level()) {
      case NORMAL, HIGH -> Optional.empty();
      case NO_MESSAGES -> Optional.of(use.atLimit(limits.refuseSegmentPercent()));
      case NO_SEGMENTS -> Optional.of(use.atLimit(limits.readOnlyPercent()));
    };
  }

  /** Returns the error for messages that are rejected while a checkpoint waits for space. */
  public StorageException noRoomForCheckpoint() {
    DiskUse last = use;
    return last.full(
        "has no room for a checkpoint: only " + last.usableBytes() + " bytes are free");
  }

  void checkNewSegment(long capacity) throws IOException {
    sample();
    if (level() == Level.NO_SEGMENTS) {
      throw use.atLimit(limits.readOnlyPercent());
    }
    long usable = disk.usableBytes(directory);
    if (usable < capacity) {
      throw new StorageException.Full(
          directory + " has only " + usable + " bytes free, but a new segment needs " + capacity);
    }
  }

  StorageException toStorageException(IOException failure, long capacity) {
    try {
      String reason = String.valueOf(failure.getMessage());
      if (reason.contains("No space left") || disk.usableBytes(directory) < capacity) {
        return new StorageException.Full("no room for a segment in " + directory, failure);
      }
    } catch (IOException alsoFailed) {
      failure.addSuppressed(alsoFailed);
    }
    return StorageException.retriable(
        "cannot create a segment in " + directory + ": " + failure.getMessage(),
        "Check the device and the directory's permissions; the creation will be retried.",
        failure);
  }
}
