package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Keeps a second server from opening an embedded database. The lock is released when its process
 * ends.
 */
record StoreLock(DirectoryLock lock) implements AutoCloseable {
  /** Locks the directory. Throws {@code Unavailable} if another process holds the lock. */
  static StoreLock take(Path directory) {
    try {
      return new StoreLock(DirectoryLock.take(directory));
    } catch (IOException e) {
      throw StorageException.fatal(
          "the directory " + directory.toAbsolutePath() + " cannot be locked: " + e.getMessage(),
          "Check that it is writable and on a local disk.",
          e);
    }
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw new UncheckedIOException("the lock file cannot be closed", e);
    }
  }
}
