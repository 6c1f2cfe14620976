package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether writes are currently accepted, and gives the reason if they are not. Thread-safe.
 */
final class RocksDbAdmissionControl {

  private final RocksDbDiskPressure pressure;
  private volatile @Nullable StorageException failure;
  private volatile boolean closed;

  RocksDbAdmissionControl(RocksDbDiskPressure pressure) {
    this.pressure = pressure;
  }

  /**
   * Returns normally if the write may be attempted. A nearly full disk rejects only messages,
   * because decisions and consumer offsets are small.
   *
   * @throws StorageException if the write is rejected
   */
  void check(WriteBatch batch) {
    checkOpen();
    Optional<StorageException> reason =
        failure().or(batch.carriesMessages() ? pressure::refusal : pressure::smallBatchRefusal);
    if (reason.isPresent()) {
      throw reason.get();
    }
  }

  void checkOpen() {
    if (closed) {
      throw new StorageException.Closed();
    }
  }

  /** Returns the failure that prevents further writes, if any. */
  Optional<StorageException> failure() {
    return Optional.ofNullable(failure);
  }

  /** Records a write failure, after which nothing is written until the store is reopened. */
  void fail(StorageException reason) {
    if (failure == null) {
      failure = reason;
    }
  }

  void close() {
    closed = true;
  }

  StorageHealth health() {
    return closed
        ? StorageHealth.CLOSED
        : pressure.use().health(failure(), pressure.refusal(), pressure.isHigh());
  }
}
