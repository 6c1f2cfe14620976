package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.HardLinks;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Set;

/**
 * Copies a log up to a position, as the log of another store. Complete segments are hard-linked,
 * and the last segment is copied up to the position. No segment may be deleted meanwhile; appends
 * may continue.
 */
public record LogCopy(LogSegments segments, DiskPressure pressure) {

  private static final int CHUNK_BYTES = 1 << 20;

  /**
   * Writes the files.
   *
   * @param end the log position at which the copy ends; it must be the end of a frame, and durable
   * @param directory the segment directory, which is created if missing
   * @return the paths of the linked segments
   * @throws StorageException.Full if the disk has no space for a segment
   */
  public Set<Path> write(long end, Path directory) throws IOException {
    Files.createDirectories(directory);
    FormatMarker.write(Disk.real(), directory);
    Set<Path> finished = new HashSet<>();
    for (LogSegment segment : segments.all()) {
      Path copy = directory.resolve(segment.path().getFileName());
      if (segment.end() <= end) {
        HardLinks.linkOrCopy(segment.path(), copy);
        finished.add(copy);
      } else if (segment.base() < end) {
        pressure.checkNewSegment(end - segment.base());
        copyPrefix(segment, end, copy);
      }
    }
    return finished;
  }

  private static void copyPrefix(LogSegment segment, long end, Path copy) throws IOException {
    if (!segment.acquire()) {
      throw new IllegalStateException(segment.path() + " was deleted while it was being copied");
    }
    try (FileChannel channel =
        FileChannel.open(copy, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
      long at = segment.base();
      while (at < end) {
        chunk.clear().limit((int) Math.min(CHUNK_BYTES, end - at));
        segment.readFully(chunk, at);
        at += chunk.flip().limit();
        write(channel, chunk);
      }
      // Extends the file sparsely: the gap up to the last byte reads as zeros and takes no space.
      channel.position(segment.end() - segment.base() - 1);
      write(channel, ByteBuffer.allocate(1));
    } finally {
      segment.release();
    }
  }

  private static void write(FileChannel channel, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
  }
}
