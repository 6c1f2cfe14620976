package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.StorageException;
import java.util.function.Supplier;

/** The single lock of an in-memory store. It rejects all access once the store is closed. */
final class MemoryStoreLock {

  private boolean closed;

  /** Runs the action under the lock. Throws if the store is closed. */
  synchronized <T> T withLock(Supplier<T> action) {
    if (closed) {
      throw new StorageException.Closed();
    }
    return action.get();
  }

  /** Marks the store as closed. Returns true for the first call only. */
  synchronized boolean close() {
    boolean first = !closed;
    closed = true;
    return first;
  }

  synchronized boolean isClosed() {
    return closed;
  }
}
