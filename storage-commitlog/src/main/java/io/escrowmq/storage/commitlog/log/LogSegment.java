package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.DiskFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One preallocated file of the log. Readers hold a reference while they read, so that deletion
 * cannot unmap memory that is in use. Thread-safe for readers; one writer.
 */
public final class LogSegment {

  private static final int CACHE_LINE_BYTES = 64;

  /**
   * The number of bytes that are prefetched at the start of each record. The processor prefetches
   * the rest by itself.
   */
  private static final int PREFETCH_BYTES = 512;

  private final Path path;
  private final SegmentHeader header;
  private final DiskFile file;
  private final SegmentAccess access;
  private final AtomicLong syncs = new AtomicLong();
  private final AtomicInteger references = new AtomicInteger(1);
  private volatile @Nullable MemorySegment mapping;
  private volatile @Nullable Arena arena;
  private volatile @Nullable FileChannel readChannel;
  private volatile boolean mayBeInSockets;

  LogSegment(Path path, SegmentHeader header, DiskFile file, SegmentAccess access) {
    this.path = path;
    this.header = header;
    this.file = file;
    this.access = access;
  }

  /** Returns the log position of the file's first byte. */
  public long base() {
    return header.base();
  }

  /** Returns the log position after the file's last byte. */
  public long end() {
    return header.base() + header.capacity();
  }

  public long firstFrame() {
    return header.base() + SegmentHeader.BYTES;
  }

  SegmentAccess access() {
    return access;
  }

  public Path path() {
    return path;
  }

  /** Returns the id of the store that the segment belongs to. */
  long storeId() {
    return header.storeId();
  }

  /** Returns the creation time, in milliseconds since the epoch. */
  public long createdMs() {
    return header.createdMs();
  }

  /**
   * Returns the codec for this segment's frames, whose headers are salted if the segment is
   * recycled.
   */
  SegmentFrameCodec frames() {
    return new SegmentFrameCodec(header.storeId(), header.salt());
  }

  /** Returns the number of syncs since the file was opened. */
  long syncs() {
    return syncs.get();
  }

  /** Returns whether the last reference was released. */
  boolean isClosed() {
    return references.get() == 0;
  }

  /**
   * Returns whether {@code sendfile} may have been used on the file, so that socket buffers may
   * still refer to its cached pages.
   */
  boolean mayBeInSockets() {
    return mayBeInSockets;
  }

  /** Records that this process or an earlier one may have used {@code sendfile} on the file. */
  void markTransferred() {
    mayBeInSockets = access.realDisk();
  }

  /** Acquires a reference. Returns false if the segment is already closed. */
  boolean acquire() {
    int count;
    do {
      count = references.get();
      if (count == 0) {
        return false;
      }
    } while (!references.compareAndSet(count, count + 1));
    return true;
  }

  /** Releases a reference; the last release closes the file. */
  void release() {
    if (references.decrementAndGet() == 0) {
      closeFiles();
    }
  }

  /** Writes sealed frames at the end of the log. One thread at a time. */
  void append(ByteBuffer frames, long position) throws IOException {
    access.append(this, frames, position);
  }

  /** Writes bytes unchanged at a log position, through the page cache. One thread at a time. */
  void write(ByteBuffer source, long position) throws IOException {
    file.write(source, position - base());
  }

  /** Makes all written data durable. */
  void force() throws IOException {
    file.force();
    syncs.incrementAndGet();
  }

  /** Reads exactly the requested bytes. The caller holds a reference. */
  void read(long position, byte[] target, int at, int length) throws IOException {
    if (access.readCached(position, target, at, length)) {
      return;
    }
    if (access.realDisk()) {
      MemorySegment.copy(mapping(), ValueLayout.JAVA_BYTE, position - base(), target, at, length);
    } else {
      readFully(ByteBuffer.wrap(target, at, length), position);
    }
  }

  /**
   * Reads the record at {@code positions[i]} into {@code targets[i]}, for each {@code i} from
   * {@code from} to {@code to - 1}. The caller holds a reference.
   *
   * <p>The records of a queue are interleaved with those of other queues, so each read misses the
   * CPU cache. Touching all records first lets the misses overlap, which saves a quarter of the
   * copying time in {@code ./mq bench streams --topology count}.
   */
  void read(long[] positions, byte[][] targets, int from, int to) throws IOException {
    MemorySegment mapped = isMapped(positions[from]) ? mapping() : null;
    for (int i = from; i < to && mapped != null && isMapped(positions[i]); i++) {
      for (int at = 0; at < Math.min(targets[i].length, PREFETCH_BYTES); at += CACHE_LINE_BYTES) {
        targets[i][at] = mapped.get(ValueLayout.JAVA_BYTE, positions[i] - base() + at);
      }
    }
    for (int i = from; i < to; i++) {
      read(positions[i], targets[i], 0, targets[i].length);
    }
  }

  /** Fills the buffer by reading from the file, not from the mapping. */
  void readFully(ByteBuffer target, long position) throws IOException {
    long at = position - base();
    while (target.hasRemaining()) {
      int count = file.read(target, at);
      if (count < 0) {
        throw new EOFException(
            path + " ends at byte " + at + ", but its expected size is " + header.capacity());
      }
      at += count;
    }
  }

  /**
   * Returns whether reads at the position use the memory-mapped file, rather than the {@code
   * TailCache} or a simulated disk.
   */
  boolean isMapped(long position) {
    return access.realDisk() && !access.isCached(position);
  }

  /**
   * Returns a range of the log as a slice of the memory-mapped file. The caller holds a reference.
   */
  MemorySegment mapped(long position, int length) throws IOException {
    return mapping().asSlice(position - base(), length);
  }

  /** Returns the channel for {@code sendfile}. The caller holds a reference. */
  FileChannel transferChannel() throws IOException {
    markTransferred();
    FileChannel channel = readChannel;
    return channel != null && channel.isOpen() ? channel : openReadChannel();
  }

  /**
   * Releases the log's own reference before the file is deleted or renamed. If readers remain, the
   * file is mapped and opened for them first, because they cannot open it afterwards.
   */
  void detach() throws IOException {
    if (references.compareAndSet(1, 0)) {
      closeFiles();
      return;
    }
    try {
      if (access.realDisk()) {
        var _ = mapping();
        var _ = openReadChannel();
      }
    } finally {
      release();
    }
  }

  private synchronized FileChannel openReadChannel() throws IOException {
    FileChannel channel = readChannel;
    if (channel == null || !channel.isOpen()) {
      channel = FileChannel.open(path, StandardOpenOption.READ);
      readChannel = channel;
    }
    return channel;
  }

  private MemorySegment mapping() throws IOException {
    MemorySegment mapped = mapping;
    return mapped != null ? mapped : map();
  }

  private synchronized MemorySegment map() throws IOException {
    MemorySegment mapped = mapping;
    if (mapped == null) {
      Arena owner = Arena.ofShared();
      try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
        mapped = channel.map(FileChannel.MapMode.READ_ONLY, 0, header.capacity(), owner);
      } catch (IOException e) {
        owner.close();
        throw e;
      }
      arena = owner;
      mapping = mapped;
    }
    return mapped;
  }

  private synchronized void closeFiles() {
    Arena owner = arena;
    if (owner != null) {
      mapping = null;
      arena = null;
      owner.close();
    }
    try (FileChannel _ = readChannel) {
      file.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close " + path, e);
    }
  }
}
