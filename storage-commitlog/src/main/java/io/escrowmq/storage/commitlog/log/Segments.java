package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The segment files of a log, in position order without gaps. Thread-safe. */
public final class Segments implements AutoCloseable {

  private static final String SUFFIX = ".seg";

  /** Written at once, and synced if there is time: the log's own syncs wait that long at most. */
  private static final int ZERO_CHUNK_BYTES = 256 * 1024;

  /** Synced at once where the log waits for the segment: a slow disk has few syncs a second. */
  private static final int HURRIED_BYTES = 8 * 1024 * 1024;

  private final Disk disk;
  private final Path directory;
  private final ConcurrentSkipListMap<Long, Segment> byBase = new ConcurrentSkipListMap<>();
  private final LogKind kind;
  private volatile long storeId;

  private Segments(Disk disk, Path directory, LogKind kind) {
    this.kind = kind;
    this.disk = disk;
    this.directory = directory;
  }

  /**
   * Opens the files in the directory.
   *
   * @throws StorageException.Corrupt if a file is missing, too short or has a damaged header
   * @throws StorageException.Unavailable if the log is a replicated one, and that is not wanted;
   *     one may begin with the segments of a single node
   */
  public static Segments open(Disk disk, Path directory, LogKind kind) throws IOException {
    Files.createDirectories(directory);
    Segments segments = new Segments(disk, directory, kind);
    try {
      segments.openFiles();
    } catch (IOException | RuntimeException e) {
      segments.close();
      throw e;
    }
    return segments;
  }

  /** Who decides what is in the log. */
  public LogKind kind() {
    return kind;
  }

  /** Random number of this store, in every segment and frame. */
  public long storeId() {
    return storeId;
  }

  /** Becomes the log of a store that others have begun. There is no segment. */
  void adopt(long newStoreId) {
    storeId = newStoreId;
  }

  /**
   * The position where the log ends after its last frame, without the header of a segment that has
   * none yet: as the members of a replicated store count.
   *
   * @param next where the next frame goes
   */
  public long endBefore(long next) {
    return at(next).filter(segment -> segment.firstFrame() == next).map(Segment::base).orElse(next);
  }

  public boolean isEmpty() {
    return byBase.isEmpty();
  }

  /** All segments in position order. */
  public Collection<Segment> all() {
    return byBase.values();
  }

  /**
   * Position of the first byte that is still there. A member of a replicated store has no segment
   * while it replaces the one that it began with; then this is 0.
   */
  public long firstPosition() {
    Map.Entry<Long, Segment> first = byBase.firstEntry();
    return first == null ? 0 : first.getKey();
  }

  public long sizeBytes() {
    Map.Entry<Long, Segment> last = byBase.lastEntry();
    return last == null ? 0 : Math.max(last.getValue().end() - firstPosition(), 0);
  }

  public Segment first() {
    return present(byBase.firstEntry(), 0);
  }

  public Segment last() {
    return present(byBase.lastEntry(), 0);
  }

  /** The segment that holds the position, if it still exists. */
  public Optional<Segment> at(long position) {
    Map.Entry<Long, Segment> entry = byBase.floorEntry(position);
    return entry == null || position >= entry.getValue().end()
        ? Optional.empty()
        : Optional.of(entry.getValue());
  }

  /** Reads bytes of the log; false if the segment was deleted. */
  public boolean read(long position, byte[] target, int at, int length) throws IOException {
    Map.Entry<Long, Segment> entry = byBase.floorEntry(position);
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

  /** Fills each array from its position; tells how many, up to one whose segment was deleted. */
  int read(long[] positions, byte[][] targets) throws IOException {
    int done = 0;
    while (done < positions.length) {
      Segment segment = at(positions[done]).orElse(null);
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

  /** Lets a segment be created step by step. */
  @FunctionalInterface
  interface Pace {
    /** Returns when this part, 0 to 1, should be there; true if there is no time to lose. */
    boolean await(double part) throws IOException;
  }

  /** Creates a segment file full of zeros, durable with its directory entry, but not yet listed. */
  Segment create(long base, long capacity, long nowMs, Pace pace) throws IOException {
    Path path = pathOf(base);
    SegmentHeader header = new SegmentHeader(storeId, base, capacity, nowMs, kind);
    DiskFile file = disk.open(path);
    try {
      ByteBuffer zeros = ByteBuffer.allocateDirect(ZERO_CHUNK_BYTES);
      for (long at = 0; at < capacity; at += ZERO_CHUNK_BYTES) {
        boolean hurried = pace.await((double) at / capacity);
        zeros.clear().limit((int) Math.min(ZERO_CHUNK_BYTES, capacity - at));
        file.write(zeros, at);
        if (!hurried || at % HURRIED_BYTES == 0) {
          file.force();
        }
      }
      file.force();
      file.write(header.encode(), 0);
      file.force();
      disk.forceDirectory(directory);
      return new Segment(path, header, file, mappable());
    } catch (IOException e) {
      try {
        file.close();
        Files.deleteIfExists(path);
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      throw e;
    }
  }

  /** Lists a created segment, which must continue the last one. */
  public void add(Segment segment) {
    if (!byBase.isEmpty() && last().end() != segment.base()) {
      throw new IllegalStateException(
          "segment " + segment.path() + " does not continue " + last().path());
    }
    byBase.put(segment.base(), segment);
  }

  /** Deletes a segment; reads under way finish first. */
  public void delete(Segment segment) throws IOException {
    byBase.remove(segment.base());
    segment.release();
    Files.deleteIfExists(segment.path());
    disk.forceDirectory(directory);
  }

  /** Deletes the file of a segment that was created but never listed. */
  void discard(Segment segment) throws IOException {
    segment.release();
    Files.deleteIfExists(segment.path());
  }

  @Override
  public void close() {
    for (Segment segment : byBase.values()) {
      segment.release();
    }
    byBase.clear();
  }

  private void openFiles() throws IOException {
    nameInPlainDigits();
    List<Path> files = listFiles();
    for (int i = 0; i < files.size(); i++) {
      Path path = files.get(i);
      boolean last = i == files.size() - 1;
      DiskFile file = disk.open(path);
      SegmentHeader header = readHeader(path, file);
      if (header != null) {
        list(path, header, file);
      } else if (last && !holdsFrames(file)) {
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

  private void list(Path path, SegmentHeader header, DiskFile file) throws IOException {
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
    Segment segment = new Segment(path, header, file, mappable());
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

  /** True if something in the file begins like a frame: then a damaged header is no accident. */
  private static boolean holdsFrames(DiskFile file) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(ZERO_CHUNK_BYTES);
    long at = SegmentHeader.BYTES;
    file.readWhole(chunk, at);
    while (chunk.position() > 0) {
      chunk.flip();
      for (int i = 0; i + Integer.BYTES <= chunk.limit(); i += FrameLayout.ALIGNMENT) {
        if (chunk.getInt(i) == FrameLayout.MAGIC) {
          return true;
        }
      }
      at += chunk.limit();
      file.readWhole(chunk.clear(), at);
    }
    return false;
  }

  /** A server of another language may have named them in its own digits; parsing knows those. */
  private void nameInPlainDigits() throws IOException {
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
      return new ArrayList<>(
          files.filter(path -> path.toString().endsWith(SUFFIX)).sorted().toList());
    }
  }

  private Path pathOf(long base) {
    return directory.resolve(String.format(Locale.ROOT, "%020d", base) + SUFFIX);
  }

  /** Mapping bypasses the disk of a test, so only real files are mapped. */
  private boolean mappable() {
    return disk.equals(Disk.real());
  }

  private static Segment present(Map.@Nullable Entry<Long, Segment> entry, long position) {
    if (entry == null) {
      throw new NoSuchElementException("the log has no segment at " + position);
    }
    return entry.getValue();
  }
}
