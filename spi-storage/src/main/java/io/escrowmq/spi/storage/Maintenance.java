package io.escrowmq.spi.storage;

import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.Map;
import java.util.Optional;

/** Maintenance operations of a store. Thread-safe; all methods may block for I/O. */
public interface Maintenance {

  /**
   * Deletes the data that has expired under the store's retention policy; undecided holds are kept.
   * Age is determined by {@link #clock()}, never by a single reading of the wall clock.
   *
   * <p>Cost: in proportion to the expired data and the number of queues, not to the data that
   * stays. Writes wait for at most one bounded step at a time.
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
   *
   * <p>Cost: cheap.
   */
  default Optional<RetentionClock> clock() {
    return Optional.empty();
  }

  /**
   * Persists in-memory state, which bounds the recovery work at the next start.
   *
   * <p>Cost: in proportion to the changes since the last checkpoint.
   */
  void checkpoint();

  /**
   * Reads everything back and compares checksums.
   *
   * <p>Cost: reads the whole store.
   *
   * @throws StorageException.Corrupt naming the first damaged range
   */
  Verification verify();

  /**
   * Returns gauges and counters by name (kebab-case, unit last), for metrics. Includes the values
   * of {@link #usage}.
   *
   * <p>Cost: cheap.
   */
  Map<String, Long> statistics();

  /**
   * Returns the space that the store uses and has left, on which the broker bases its disk guard
   * and its warnings. The default reads {@link #statistics}; an engine that overrides this method
   * adds the result to its statistics with {@link StorageUsage#addTo}.
   *
   * <p>Cost: cheap.
   */
  default StorageUsage usage() {
    return StorageUsage.fromStatistics(statistics());
  }

  /**
   * Returns whether the store accepts writes and, if not, the reason and the remedy.
   *
   * <p>Cost: cheap.
   */
  StorageHealth health();

  /**
   * Returns the statements that the database's administrator should run, if there are any. Answers
   * from memory.
   */
  default Optional<SchemaChange> pendingSchemaChange() {
    return Optional.empty();
  }

  /**
   * Returns the log in which the engine records its slow operations, for the metric of slow sends.
   * The broker calls this method once, and adds the JVM's pauses to the log.
   *
   * <p>Cost: cheap.
   */
  default Optional<StallLog> stalls() {
    return Optional.empty();
  }

  /**
   * Returns the database that holds the store, if the engine can tell it from a restored copy.
   * Answers from memory.
   */
  default Optional<Origin> origin() {
    return Optional.empty();
  }

  /**
   * The database that holds a store. The broker treats a store as restored if its database has
   * changed, and its continuity is not proved.
   *
   * @param database a text that a restore or a promotion changes, and that a restart keeps
   * @param continuous whether this server knew the store's last commits before the opening, so that
   *     the engine has noticed any loss
   */
  record Origin(String database, boolean continuous) {}

  /**
   * The result of a verification.
   *
   * @param records the number of records with correct checksums
   * @param bytes the total size of those records
   */
  record Verification(long records, long bytes) {}
}
