package io.escrowmq.spi.storage;

import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.Map;
import java.util.Optional;

/** Maintenance operations of a store. Thread-safe; all methods may block for I/O. */
public interface Maintenance {

  /**
   * Deletes the data that has expired under the store's retention policy; undecided holds are kept.
   * Age is determined by {@link #clock()}, never by a single reading of the wall clock.
   */
  void retain();

  /**
   * Registers the callback that reports how far consumers have read each queue. Until then no
   * message counts as read, and none is deleted early because a disk is nearly full.
   */
  default Registration readBy(QueueReaders readers) {
    return () -> {};
  }

  /**
   * Returns the clock that determines the age of stored data, or empty if the engine uses the wall
   * clock.
   */
  default Optional<RetentionClock> clock() {
    return Optional.empty();
  }

  /** Persists in-memory state, which bounds the recovery work at the next start. */
  void checkpoint();

  /**
   * Reads everything back and compares checksums.
   *
   * @throws StorageException.Corrupt naming the first damaged range
   */
  Verification verify();

  /**
   * Returns gauges and counters by name (kebab-case, unit last), for metrics. Cheap. The console
   * charts two gauges if the engine provides them: {@code used-bytes}, the size of the store, and
   * {@code free-bytes}, the space still available to the store. A store on a local file system may
   * add {@code disk-bytes}, the size of that file system.
   */
  Map<String, Long> statistics();

  /** Returns whether the store accepts writes and, if not, the reason and the remedy. Cheap. */
  StorageHealth health();

  /**
   * Returns the log in which the engine records its slow operations, for the metric of slow sends.
   * The broker calls this method once, and adds the JVM's pauses to the log.
   */
  default Optional<StallLog> stalls() {
    return Optional.empty();
  }

  /**
   * The result of a verification.
   *
   * @param records the number of records with correct checksums
   * @param bytes the total size of those records
   */
  record Verification(long records, long bytes) {}
}
