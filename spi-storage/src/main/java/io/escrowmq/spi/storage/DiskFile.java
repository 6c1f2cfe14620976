package io.escrowmq.spi.storage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A file with positional access. Safe for concurrent readers and one writer. */
public interface DiskFile extends Closeable {

  /** Writes all remaining bytes at the position. On an exception any part may have been written. */
  void write(ByteBuffer source, long position) throws IOException;

  /** Reads up to the buffer's remaining bytes; returns the number read, or -1 beyond the end. */
  int read(ByteBuffer target, long position) throws IOException;

  /**
   * Reads until the buffer is full or the file ends. At the end of the file, the buffer has bytes
   * remaining.
   */
  default void readWhole(ByteBuffer target, long position) throws IOException {
    long start = position - target.position();
    while (target.hasRemaining() && read(target, start + target.position()) > 0) {
      // A read may return fewer bytes than requested.
    }
  }

  /**
   * Makes all previous writes durable (fdatasync). After a failure, no write since the last
   * successful call can be trusted, even if a later call succeeds.
   */
  void force() throws IOException;

  /** Current length in bytes. */
  long size() throws IOException;
}
