package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.StorageException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Maps RocksDB errors to the exceptions of the SPI. Stateless. */
final class RocksDbFailures {

  private RocksDbFailures() {}

  /** Converts the failure of a read or of a maintenance call. */
  static StorageException reading(String operation, RocksDBException e) {
    if (is(e, Status.Code.Corruption)) {
      return new StorageException.Corrupt(operation + " failed: " + e.getMessage(), e);
    }
    return StorageException.retriable(
        operation + " failed: " + e.getMessage(),
        "Check the device that holds the data directory.",
        e);
  }

  /** Converts the failure of a write or sync, which makes the store read-only. */
  static StorageException writing(Throwable e) {
    String full = e instanceof RocksDBException failure && isNoSpace(failure) ? NO_SPACE : "";
    return StorageException.fatal(
        "writing to RocksDB failed, so the store is read-only: " + e.getMessage() + full,
        "Check the device and its free space, then restart the server, which recovers all"
            + " acknowledged data.",
        e);
  }

  private static final String NO_SPACE = " (the file system is full)";

  static StorageException opening(Path directory, RocksDBException e) {
    String message = String.valueOf(e.getMessage());
    boolean locked = message.contains("LOCK") && is(e, Status.Code.IOError);
    if (locked) {
      return StorageException.fatal(
          "the store in %s is open already, in another process or in this one (%s)"
              .formatted(directory.toAbsolutePath(), message),
          "Stop that process, or choose another data directory.",
          e);
    }
    if (is(e, Status.Code.IOError)) {
      return StorageException.fatal(
          "cannot open the store in " + directory + ": " + message,
          "Check that the directory exists, is writable and has free space.",
          e);
    }
    return new StorageException.Corrupt(
        "the store in " + directory + " cannot be opened: " + message, e);
  }

  private static boolean isNoSpace(RocksDBException e) {
    Status status = e.getStatus();
    return status != null && status.getSubCode() == Status.SubCode.NoSpace;
  }

  private static boolean is(RocksDBException e, Status.Code code) {
    @Nullable Status status = e.getStatus();
    return status != null && status.getCode() == code;
  }
}
