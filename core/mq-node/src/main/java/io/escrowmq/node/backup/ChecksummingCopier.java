package io.escrowmq.node.backup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/** Copies or syncs files and computes their checksums in a single read. Not thread-safe. */
final class ChecksummingCopier {

  private static final int CHUNK_BYTES = 1 << 20;

  private final ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
  private final LongConsumer progress;

  /**
   * Creates a copier. {@code progress} receives the size of each chunk, and may abort the copy by
   * throwing.
   */
  ChecksummingCopier(LongConsumer progress) {
    this.progress = progress;
  }

  /** Copies a file to a new file, syncs the copy and returns the checksum. */
  long copy(Path file, Path copy) throws IOException {
    try (FileChannel source = FileChannel.open(file, StandardOpenOption.READ);
        FileChannel target =
            FileChannel.open(copy, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      CRC32C checksum = new CRC32C();
      while (source.read(chunk.clear()) >= 0) {
        chunk.flip();
        checksum.update(chunk.duplicate());
        long bytes = chunk.remaining();
        while (chunk.hasRemaining()) {
          target.write(chunk);
        }
        progress.accept(bytes);
      }
      target.force(true);
      return checksum.getValue();
    }
  }

  /** Syncs a file and returns its checksum. */
  long sync(Path file) throws IOException {
    try (FileChannel source = FileChannel.open(file, StandardOpenOption.READ)) {
      CRC32C checksum = new CRC32C();
      while (source.read(chunk.clear()) >= 0) {
        chunk.flip();
        long bytes = chunk.remaining();
        checksum.update(chunk);
        progress.accept(bytes);
      }
      source.force(true);
      return checksum.getValue();
    }
  }
}
