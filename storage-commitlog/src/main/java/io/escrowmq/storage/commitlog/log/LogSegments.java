package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The segment files of a log, in position order without gaps. Thread-safe. */
public final class LogSegments implements AutoCloseable {

  private static final String SUFFIX = ".seg";

  private static final int SCAN_CHUNK_BYTES = 256 * 1024;

  private final Disk disk;
  private final Path directory;
  private final ConcurrentSkipListMap<Long, LogSegment> byBase = new ConcurrentSkipListMap<>();
  private final LogKind kind;
  private final SegmentAccess access;
  private final SegmentFactory factory;
  private final SpareFiles spares;

  /**
   * The file of an expired segment, until the file is deleted or renamed; otherwise null. Only
   * retention may use this field, because a second thread would overwrite it.
   */
  private volatile @Nullable Path unregistered;

  private final AtomicLong recycled = new AtomicLong();
  private volatile long storeId;

  private LogSegments(
      Disk disk, Path directory, LogKind kind, SegmentOptions options, StallLog stalls) {
    this.kind = kind;
    this.disk = disk;
    this.directory = directory;
    boolean realDisk = disk.equals(Disk.real());
    DirectWriter direct =
        options.directIo() == DirectIoMode.ALL_WRITES
            ? new DirectWriter(
                new TailCache(options.tailCacheBytes()), realDisk ? DirectWriter::openDirect : null)
            : null;
    this.access = new SegmentAccess(kind, realDisk, options.directIo(), direct);
    this.factory = new SegmentFactory(disk, directory, access);
    // A replicated log does not recycle segments. The files of all members must be identical, and
    // each recycled segment has a random salt.
    long spareBytes = kind == LogKind.SINGLE ? options.spareBytes() : 0;
    this.spares = new SpareFiles(disk, directory, options.segmentBytes(), spareBytes, stalls);
  }

  /**
   * Opens the files in the directory.
   *
   * @throws StorageException.Corrupt if a file is missing, too short or has a damaged header
   * @throws StorageException.Unavailable if the log is replicated and a single node's log was
   *     requested, or if a newer server has opened the log; a replicated log may begin with the
   *     segments of a single node
   */
  public static LogSegments open(
      Disk disk, Path directory, LogKind kind, SegmentOptions options, StallLog stalls)
      throws IOException {
    Files.createDirectories(directory);
    LogSegments segments = new LogSegments(disk, directory, kind, options, stalls);
    try {
      FormatMarker.check(directory);
      segments.openFiles();
      segments.spares.deleteLeftovers();
      FormatMarker.write(disk, directory);
    } catch (IOException | RuntimeException e) {
      segments.close();
      throw e;
    }
    return segments;
  }

  /**
   * Checks that the file system supports direct I/O, if that is on. The log must have a segment.
   *
   * @throws StorageException.Unavailable if it does not
   */
  public void checkDirectIo() {
    DirectWriter direct = access.direct();
    if (direct != null) {
      direct.probe(last());
    }
  }

  public SpareFiles spares() {
    return spares;
  }

  /** Returns the number of segments that were recycled since the log was opened. */
  public long recycledCount() {
    return recycled.get();
  }

  /** Returns the kind of this log: single-node or replicated. */
  public LogKind kind() {
    return kind;
  }

  /** Returns the random id of this store, which every segment and frame contains. */
  public long storeId() {
    return storeId;
  }

  /**
   * Replaces this log's store id with that of the replicated store that this member joins. The log
   * must have no segment.
   */
  void adopt(long newStoreId) {
    storeId = newStoreId;
  }

  /**
   * Returns the position after the last frame. This differs from the position of the next frame
   * only if the last segment has a header but no frame yet.
   *
   * @param next the position of the next frame
   */
  public long endBefore(long next) {
    return at(next)
        .filter(segment -> segment.firstFrame() == next)
        .map(LogSegment::base)
        .orElse(next);
  }

  public boolean isEmpty() {
    return byBase.isEmpty();
  }

  /** Returns all segments in position order. */
  public Collection<LogSegment> all() {
    return byBase.values();
  }

  /**
   * Returns the position of the first remaining byte. Returns 0 if there is no segment, as when a
   * new replica replaces its initial segment with the leader's.
   */
  public long firstPosition() {
    Map.Entry<Long, LogSegment> first = byBase.firstEntry();
    return first == null ? 0 : first.getKey();
  }

  public long sizeBytes() {
    Map.Entry<Long, LogSegment> last = byBase.lastEntry();
    return last == null ? 0 : Math.max(last.getValue().end() - firstPosition(), 0);
  }

  public LogSegment first() {
    return present(byBase.firstEntry());
  }

  public LogSegment last() {
    return present(byBase.lastEntry());
  }

  /** Returns the segment that contains the position, if it still exists. */
  public Optional<LogSegment> at(long position) {
    Map.Entry<Long, LogSegment> entry = byBase.floorEntry(position);
    return entry == null || position >= entry.getValue().end()
        ? Optional.empty()
        : Optional.of(entry.getValue());
  }

  /** Pins the segment that contains the position. Returns empty if the segment was deleted. */
  public Optional<PinnedSegment> pin(long position) {
    LogSegment segment = at(position).orElse(null);
    return segment != null && segment.acquire()
        ? Optional.of(new PinnedSegment(segment))
        : Optional.empty();
  }

  /** Reads bytes of the log. Returns false if the segment was deleted. */
  public boolean read(long position, byte[] target, int at, int length) throws IOException {
    Map.Entry<Long, LogSegment> entry = byBase.floorEntry(position);
    if (entry == null
        || position + length > entry.getValue().end()
        || !entry.getValue().acquire()) {
      return false;
    }
    try {
      entry.getValue().read(position, target, at, length);
      return true;
    } finally {
      entry.getValue().release();
    }
  }

  /**
   * Fills each array from the corresponding log position. Stops at the first position whose segment
   * was deleted, and returns the number of filled arrays.
   */
  int read(long[] positions, byte[][] targets) throws IOException {
    int done = 0;
    while (done < positions.length) {
      LogSegment segment = at(positions[done]).orElse(null);
      int end = done;
      while (segment != null
          && end < positions.length
          && positions[end] >= segment.base()
          && positions[end] + targets[end].length <= segment.end()) {
        end++;
      }
      if (segment == null || end == done || !segment.acquire()) {
        break;
      }
      try {
        segment.read(positions, targets, done, end);
      } finally {
        segment.release();
      }
      done = end;
    }
    return done;
  }

  /** Creates a durable segment in a new file, but does not add it to the log. */
  LogSegment create(long base, long capacity, long nowMs, SegmentFactory.CreationPacer pacer)
      throws IOException {
    return factory.create(
        pathOf(base), new SegmentHeader(storeId, base, capacity, nowMs, kind, 0), pacer);
  }

  /**
   * Like {@link #create}, but reuses the file of an expired segment. Returns empty if no such file
   * is available.
   */
  Optional<LogSegment> recycle(long base, long capacity, long nowMs) throws IOException {
    Optional<Path> spare = spares.take(capacity);
    if (spare.isEmpty()) {
      return Optional.empty();
    }
    SegmentHeader header =
        new SegmentHeader(storeId, base, capacity, nowMs, kind, StoreRandomness.freshSalt());
    LogSegment segment = factory.recycle(spare.get(), pathOf(base), header);
    recycled.incrementAndGet();
    return Optional.of(segment);
  }

  /** Adds a segment to the log; the segment must start where the last segment ends. */
  public void add(LogSegment segment) {
    if (!byBase.isEmpty() && last().end() != segment.base()) {
      throw new IllegalStateException(
          "segment " + segment.path() + " does not start at the end of " + last().path());
    }
    byBase.put(segment.base(), segment);
  }

  /**
   * Deletes a segment; reads in progress finish first. Retention may run at the same time. After a
   * failure, the log must be reopened.
   */
  public void delete(LogSegment segment) throws IOException {
    byBase.remove(segment.base());
    segment.detach();
    Files.deleteIfExists(segment.path());
    disk.forceDirectory(directory);
  }

  /** Deletes the segments that start at or after the position, the last one first. */
  void deleteFrom(long base) throws IOException {
    // A power cut must not bring back a discarded file without its predecessor.
    disk.forceDirectory(directory);
    for (LogSegment segment : byBase.tailMap(base).descendingMap().values()) {
      delete(segment);
    }
  }

  /** Removes an expired segment, and keeps its file for recycling if that is possible. */
  public void expire(LogSegment segment, long steadyMs) throws IOException {
    unregister(segment);
    if (spares.add(segment, steadyMs)) {
      unregistered = null;
    } else {
      // The steps end when the log gains a segment, so that retention keeps up with any write rate.
      long size = sizeBytes();
      spares.deleteGraduallyIfExclusive(segment.path(), segment, () -> sizeBytes() > size);
    }
    deleteUnregistered();
  }

  /**
   * Removes a segment from the log. If deleting the previously removed segment's file failed, that
   * file is deleted first, because a gap between the files would make the log unreadable.
   */
  private void unregister(LogSegment segment) throws IOException {
    deleteUnregistered();
    byBase.remove(segment.base());
    unregistered = segment.path();
    segment.detach();
  }

  private void deleteUnregistered() throws IOException {
    Path file = unregistered;
    if (file != null) {
      Files.deleteIfExists(file);
      disk.forceDirectory(directory);
      unregistered = null;
    }
  }

  /** Deletes the file of a segment that was created but never added. */
  void discard(LogSegment segment) throws IOException {
    segment.release();
    Files.deleteIfExists(segment.path());
  }

  @Override
  public void close() {
    for (LogSegment segment : byBase.values()) {
      segment.release();
    }
    byBase.clear();
    try (DirectWriter _ = access.direct()) {
      var _ = spares.deleteAll();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close the log in " + directory, e);
    }
  }

  private void openFiles() throws IOException {
    renameToAsciiDigits();
    List<Path> files = listFiles();
    for (int i = 0; i < files.size(); i++) {
      Path path = files.get(i);
      boolean last = i == files.size() - 1;
      DiskFile file = disk.open(path);
      SegmentHeader header = readHeader(path, file);
      if (header != null) {
        registerSegment(path, header, file);
      } else if (last && !containsFrames(path, file)) {
        file.close();
        Files.delete(path);
      } else {
        file.close();
        throw new StorageException.Corrupt("the header of segment " + path + " is damaged");
      }
    }
    if (byBase.isEmpty()) {
      storeId = StoreRandomness.freshStoreId();
    }
  }

  private void registerSegment(Path path, SegmentHeader header, DiskFile file) throws IOException {
    if (!kind.opens(header.kind())) {
      file.close();
      throw StorageException.fatal(
          "segment " + path + " belongs to a replicated store",
          "Open the directory with the storage type that wrote it, or copy its contents with"
              + " ./mq storage copy.");
    }
    if (byBase.isEmpty()) {
      storeId = header.storeId();
    }
    LogSegment segment = new LogSegment(path, header, file, access);
    segment.markTransferred();
    boolean continues = byBase.isEmpty() || last().end() == header.base();
    long size = file.size();
    boolean whole = size >= header.capacity();
    boolean named = path.equals(pathOf(header.base())) && header.storeId() == storeId;
    if (continues && whole && named) {
      byBase.put(header.base(), segment);
      return;
    }
    segment.release();
    if (!named) {
      throw new StorageException.Corrupt(
          "segment " + path + " belongs to another store or was renamed");
    }
    throw new StorageException.Corrupt(
        continues
            ? "segment " + path + " has " + size + " of " + header.capacity() + " bytes"
            : "the segment before " + path + " is missing or too short");
  }

  private static @Nullable SegmentHeader readHeader(Path path, DiskFile file) throws IOException {
    ByteBuffer page = ByteBuffer.allocate(SegmentHeader.BYTES);
    file.readWhole(page, 0);
    boolean named = path.getFileName().toString().length() == 20 + SUFFIX.length();
    return named ? SegmentHeader.decode(page.flip()).orElse(null) : null;
  }

  /**
   * Returns whether the file contains the start of a frame, in which case a damaged header is
   * corruption rather than an interrupted creation. A frame in a recycled segment has no magic
   * number, and is recognized by the log position in its header.
   */
  private static boolean containsFrames(Path path, DiskFile file) throws IOException {
    String name = path.getFileName().toString();
    ByteBuffer chunk = ByteBuffer.allocate(SCAN_CHUNK_BYTES);
    long at = SegmentHeader.BYTES;
    file.readWhole(chunk, at);
    while (chunk.position() > 0) {
      chunk.flip();
      for (int i = 0; i + FrameLayout.DECISIONS <= chunk.limit(); i += FrameLayout.ALIGNMENT) {
        if (chunk.getInt(i) == FrameLayout.MAGIC || namesItsPosition(chunk, i, at + i, name)) {
          return true;
        }
      }
      at += chunk.limit();
      file.readWhole(chunk.clear(), at);
    }
    return false;
  }

  private static boolean namesItsPosition(ByteBuffer chunk, int at, long fileOffset, String name) {
    long base = chunk.getLong(at + FrameLayout.POSITION) - fileOffset;
    return base >= 0 && base % SegmentHeader.BYTES == 0 && name.equals(nameOf(base));
  }

  /**
   * Renames segment files whose names a server wrote in the non-ASCII digits of its locale. {@code
   * Long.parseLong} accepts such digits.
   */
  private void renameToAsciiDigits() throws IOException {
    boolean renamed = false;
    for (Path file : listFiles()) {
      String name = file.getFileName().toString();
      String number = name.substring(0, name.length() - SUFFIX.length());
      boolean isNumber = !number.isEmpty() && number.chars().allMatch(Character::isDigit);
      if (isNumber && number.chars().anyMatch(digit -> digit > '9')) {
        Files.move(file, pathOf(Long.parseLong(number)));
        renamed = true;
      }
    }
    if (renamed) {
      disk.forceDirectory(directory);
    }
  }

  private List<Path> listFiles() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(path -> path.toString().endsWith(SUFFIX) && !FormatMarker.isMarker(path))
          .sorted()
          .toList();
    }
  }

  private Path pathOf(long base) {
    return directory.resolve(nameOf(base));
  }

  private static String nameOf(long base) {
    return String.format(Locale.ROOT, "%020d", base) + SUFFIX;
  }

  private static LogSegment present(Map.@Nullable Entry<Long, LogSegment> entry) {
    if (entry == null) {
      throw new NoSuchElementException("the log has no segment");
    }
    return entry.getValue();
  }
}
