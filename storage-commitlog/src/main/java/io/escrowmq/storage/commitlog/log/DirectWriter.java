package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Appends to the log, bypassing the page cache ({@code O_DIRECT}). Such writes must be whole blocks
 * from aligned memory, so frames are copied into the {@link TailCache} and written from there. A
 * partly filled last block is written again with the next frames. A direct write is not durable
 * before the segment is synced. One thread at a time.
 */
public final class DirectWriter implements AutoCloseable {

  /** Opens a file for direct I/O. */
  @FunctionalInterface
  interface Opener {
    FileChannel open(Path file) throws IOException;
  }

  /** From this size on, a replica writes data that no consumer reads past the page cache. */
  public static final int LARGE_WRITE_BYTES = 128 << 10;

  private static final int BLOCK_BYTES = TailCache.BLOCK_BYTES;

  private final TailCache cache;
  private final @Nullable Opener opener;
  private @Nullable LogSegment current;
  private @Nullable FileChannel channel;

  /**
   * Creates a writer.
   *
   * @param opener null on a test's simulated disk; the same blocks are then written through the
   *     segment's ordinary file
   */
  DirectWriter(TailCache cache, @Nullable Opener opener) {
    this.cache = cache;
    this.opener = opener;
  }

  /** Opens an existing file for direct reads and writes. */
  public static FileChannel openDirect(Path file) throws IOException {
    return FileChannel.open(
        file, StandardOpenOption.READ, StandardOpenOption.WRITE, directOption());
  }

  /**
   * Looks up the direct I/O option by reflection. The JDK exports the option, but a direct
   * reference causes a javac warning that cannot be suppressed.
   */
  private static OpenOption directOption() throws IOException {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new IOException("this Java runtime lacks the module jdk.unsupported", e);
    }
  }

  /** Returns whether an existing file allows direct I/O in blocks of 4 KiB. */
  public static boolean supports(Path file) {
    try (FileChannel probed = openDirect(file)) {
      readBlock(probed);
      return true;
    } catch (IOException | UnsupportedOperationException refused) {
      return false;
    }
  }

  private static void readBlock(FileChannel file) throws IOException {
    ByteBuffer block = ByteBuffer.allocateDirect(2 * BLOCK_BYTES).alignedSlice(BLOCK_BYTES);
    int _ = file.read(block.limit(BLOCK_BYTES), 0);
  }

  TailCache cache() {
    return cache;
  }

  /**
   * Checks that the file system supports direct I/O by reading one block of the segment. Unlike a
   * write, the read needs no free space.
   *
   * @throws StorageException.Unavailable if the file system refuses direct I/O
   */
  void probe(LogSegment segment) {
    if (opener == null) {
      return;
    }
    try (FileChannel probed = opener.open(segment.path())) {
      readBlock(probed);
    } catch (IOException | UnsupportedOperationException e) {
      throw StorageException.fatal(
          "direct-io is on, but the file system of %s refuses direct I/O in blocks of 4 KB: %s"
              .formatted(segment.path().getParent(), e.getMessage()),
          "Set the storage option direct-io to false, or move the data directory to a local file"
              + " system such as ext4 or XFS.",
          e);
    }
  }

  /**
   * Writes the remaining bytes of {@code source} at {@code position}, which is the end of the log.
   */
  void write(LogSegment segment, ByteBuffer source, long position) throws IOException {
    if (!segment.equals(current)) {
      close();
      channel = opener == null ? null : opener.open(segment.path());
      current = segment;
    }
    if (position != cache.end()) {
      continueAt(segment, position);
    }
    while (source.hasRemaining()) {
      long block = cache.end() & -BLOCK_BYTES;
      writeBlocks(segment, cache.append(source), block);
    }
  }

  /**
   * Loads the bytes that precede the position in its disk block into the {@code TailCache}, because
   * the next write rewrites the whole block.
   */
  private void continueAt(LogSegment segment, long position) throws IOException {
    long block = position & -BLOCK_BYTES;
    cache.skipTo(block);
    if (position > block) {
      ByteBuffer stored = ByteBuffer.allocate((int) (position - block));
      segment.readFully(stored, block);
      var _ = cache.append(stored.flip());
    }
  }

  private void writeBlocks(LogSegment segment, ByteBuffer blocks, long position)
      throws IOException {
    FileChannel direct = channel;
    if (direct == null) {
      segment.write(blocks, position);
      return;
    }
    long at = position - segment.base();
    while (blocks.hasRemaining()) {
      at += direct.write(blocks, at);
    }
  }

  /** Closes the file; the next write opens it again. */
  @Override
  public void close() throws IOException {
    current = null;
    try (FileChannel _ = channel) {
      channel = null;
    }
  }
}
