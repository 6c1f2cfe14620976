package io.escrowmq.storage.raft.entries;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.storage.commitlog.log.DirectWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * A {@code Disk} that bypasses the page cache ({@code O_DIRECT}) for writes of whole blocks from
 * aligned memory. All other writes, and all reads, use the page cache; a direct write removes its
 * blocks from the cache. A direct write is not durable before the file is synced.
 */
public final class DirectIoDisk implements Disk {

  static final int BLOCK_BYTES = 4096;

  private final Disk disk = Disk.real();
  private final boolean largeWritesOnly;

  private DirectIoDisk(boolean largeWritesOnly) {
    this.largeWritesOnly = largeWritesOnly;
  }

  /** Returns a disk that opens no file on a file system without direct I/O. */
  public static Disk forAllWrites() {
    return new DirectIoDisk(false);
  }

  /** Returns a disk that uses direct I/O only for large writes, and only where it is supported. */
  public static Disk forLargeWrites() {
    return new DirectIoDisk(true);
  }

  @Override
  public DiskFile open(Path path) throws IOException {
    DiskFile cached = disk.open(path);
    if (largeWritesOnly && !DirectWriter.supports(path)) {
      return cached;
    }
    try {
      return new DirectFile(
          cached,
          DirectWriter.openDirect(path),
          largeWritesOnly ? DirectWriter.LARGE_WRITE_BYTES : BLOCK_BYTES);
    } catch (IOException | UnsupportedOperationException e) {
      cached.close();
      throw new IOException(
          ("direct-io is on, but %s cannot be opened for direct I/O: %s. Set the storage option"
                  + " direct-io to false, or move the data directory to a local file system such as"
                  + " ext4 or XFS.")
              .formatted(path, e.getMessage()),
          e);
    }
  }

  @Override
  public void forceDirectory(Path directory) throws IOException {
    disk.forceDirectory(directory);
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    return disk.usableBytes(directory);
  }

  @Override
  public long totalBytes(Path directory) throws IOException {
    return disk.totalBytes(directory);
  }

  private record DirectFile(DiskFile cached, FileChannel direct, int minDirectBytes)
      implements DiskFile {

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      long at = position;
      while (source.remaining() >= minDirectBytes && isAligned(source, at)) {
        at += direct.write(source, at);
      }
      cached.write(source, at);
    }

    private static boolean isAligned(ByteBuffer source, long position) {
      return source.isDirect()
          && position % BLOCK_BYTES == 0
          && source.remaining() % BLOCK_BYTES == 0
          && source.alignmentOffset(source.position(), BLOCK_BYTES) == 0;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      return cached.read(target, position);
    }

    /** A sync covers the whole file, whichever descriptor has written it. */
    @Override
    public void force() throws IOException {
      cached.force();
    }

    @Override
    public long size() throws IOException {
      return cached.size();
    }

    @Override
    public void close() throws IOException {
      try (DiskFile _ = cached) {
        direct.close();
      }
    }
  }
}
