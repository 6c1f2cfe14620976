package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * The files of expired segments that wait to be recycled. They contain deleted messages and take
 * disk space, so their size and age are bounded, and they are deleted under disk pressure and when
 * the log is opened or closed. Thread-safe; one thread at a time adds files.
 */
public final class SpareFiles {

  /**
   * The time after which an unused spare file is deleted. A log that needs no new segment for this
   * long grows slowly enough to zero-fill new files instead.
   */
  static final long MAX_AGE_MS = 10 * 60_000;

  private static final String SUFFIX = ".spare";

  /**
   * A file that waits to be recycled, and the expired segment that used it. Zero-copy reads may
   * still refer to that segment.
   */
  private record Spare(Path path, LogSegment former, long sinceMs) {}

  private final Disk disk;
  private final Path directory;
  private final long segmentBytes;
  private final long maxFiles;
  private final GradualFileDeleter deleter;
  private final ConcurrentLinkedQueue<Spare> spares = new ConcurrentLinkedQueue<>();
  private volatile boolean underPressure;
  private volatile boolean closing;

  SpareFiles(Disk disk, Path directory, long segmentBytes, long maxBytes, StallLog stalls) {
    this.deleter = new GradualFileDeleter(disk, stalls);
    this.disk = disk;
    this.directory = directory;
    this.segmentBytes = segmentBytes;
    this.maxFiles = maxBytes == 0 ? 0 : maxBytes / segmentBytes;
  }

  public long sizeBytes() {
    return spares.size() * segmentBytes;
  }

  /**
   * Renames the file of an expired segment to a spare file. The rename is synced before the file
   * can be overwritten, so that a crash cannot leave new data under the old segment's name. Returns
   * false if the file must be deleted instead.
   */
  boolean add(LogSegment expired, long steadyMs) throws IOException {
    if (underPressure
        || spares.size() >= maxFiles
        || expired.end() - expired.base() != segmentBytes
        || !hasOneLink(expired.path())) {
      return false;
    }
    Path path = directory.resolve(expired.base() + SUFFIX);
    disk.rename(expired.path(), path);
    try {
      disk.forceDirectory(directory);
    } catch (IOException e) {
      Files.deleteIfExists(path);
      throw e;
    }
    spares.add(new Spare(path, expired, steadyMs));
    return true;
  }

  /**
   * Takes a spare file of the given capacity that no reader, backup or socket refers to. The caller
   * must rename or delete the file.
   */
  Optional<Path> take(long capacity) throws IOException {
    for (Spare spare : spares) {
      if (capacity == segmentBytes && spare.former().isClosed() && spares.remove(spare)) {
        if (isExclusive(spare.path(), spare.former())) {
          return Optional.of(spare.path());
        }
        Files.deleteIfExists(spare.path());
      }
    }
    return Optional.empty();
  }

  /** Deletes the spare files that have been unused for at least {@code MAX_AGE_MS}. */
  public void deleteExpired(long steadyMs) throws IOException {
    for (Spare spare : spares) {
      if (steadyMs - spare.sinceMs() >= MAX_AGE_MS && spares.remove(spare)) {
        deleteGraduallyIfExclusive(spare.path(), spare.former(), () -> false);
        Files.deleteIfExists(spare.path());
      }
    }
  }

  /**
   * Deletes the file of an expired segment in steps, which end early if {@code urgent} is true or
   * the disk is nearly full. Does nothing if the file is small, or if truncating the file could
   * affect a reader or a backup; the caller then deletes the file.
   */
  void deleteGraduallyIfExclusive(Path file, LogSegment former, BooleanSupplier urgent)
      throws IOException {
    if (former.end() - former.base() > GradualFileDeleter.STEP_BYTES
        && former.isClosed()
        && isExclusive(file, former)) {
      deleter.delete(file, () -> underPressure || closing || urgent.getAsBoolean());
    }
  }

  /**
   * Deletes all waiting files, and accepts no others, while the disk is nearly full. Returns
   * whether a file was deleted.
   */
  boolean yieldSpace(boolean aboveLimit, long usableBytes) throws IOException {
    underPressure = aboveLimit || usableBytes < segmentBytes;
    return underPressure && deleteAll();
  }

  /**
   * Makes current and later deletions run at full speed, because the store waits for them to close.
   */
  public void stopPacing() {
    closing = true;
  }

  /** Deletes all waiting files. Returns whether there was one. */
  boolean deleteAll() throws IOException {
    boolean deleted = false;
    for (Spare spare = spares.poll(); spare != null; spare = spares.poll()) {
      deleted |= Files.deleteIfExists(spare.path());
    }
    return deleted;
  }

  /**
   * Deletes the spare files that an earlier process left, because that process may have stopped
   * while recycling one of them.
   */
  void deleteLeftovers() throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.list(directory)) {
      files = all.filter(path -> path.toString().endsWith(SUFFIX)).toList();
    }
    for (Path file : files) {
      Files.delete(file);
    }
  }

  /**
   * Returns whether neither a backup nor a socket refers to the file, so that the file may be
   * overwritten. A socket can still refer to the file's cached pages after {@code sendfile} returns
   * (see the notes of sendfile(2)), and a slow client would then receive the new bytes.
   */
  private static boolean isExclusive(Path file, LogSegment former) throws IOException {
    return hasOneLink(file) && (!former.mayBeInSockets() || NativeFiles.evict(file));
  }

  /**
   * Returns whether the file has exactly one hard link, which means that no backup shares the file.
   * Returns false if the file system cannot count links.
   */
  private static boolean hasOneLink(Path file) throws IOException {
    return file.getFileSystem().supportedFileAttributeViews().contains("unix")
        && Files.isRegularFile(file)
        && !Files.isSymbolicLink(file)
        && Files.getAttribute(file, "unix:nlink") instanceof Integer links
        && links == 1;
  }
}
