package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.storage.jdbc.database.Connections;
import io.escrowmq.storage.jdbc.database.SerializationFailures;
import io.escrowmq.storage.jdbc.database.SessionLocks;
import io.escrowmq.storage.jdbc.database.StoreTakenOver;
import io.escrowmq.storage.jdbc.writing.GroupLog.Newest;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jdbi.v3.core.Handle;

/**
 * Decides whether this server may own the store, across all sessions of its writer. Ownership comes from a lease or a database lock. If there is neither, the owner adds a row to the {@link GroupLog} every second and a final row when it leaves, and a store without new rows counts as having no owner. If that assumption is wrong, the log still lets only one of the two servers write. Not thread-safe.
 */
public final class StoreClaim {

  private static final long LOOK_MS = 100;

  /**
   * Four seconds, in which an owner has missed three heartbeat rows.
   */
  private static final int SILENT_LOOKS = 40;

  private final Connections connections;

  /**
   * The newest group of an owner that stopped sending heartbeats.
   */
  private long silentGroup = -1;

  /** The epoch of this server's last session. */
  private long ownEpoch = GroupLog.NOBODY;

  /**
   * The epoch of a later session, whose commit may have succeeded although it reported a failure.
   */
  private long triedEpoch = GroupLog.NOBODY;

  public StoreClaim(Connections connections) {
    this.connections = connections;
  }

  public Connections connections() {
    return connections;
  }

  /**
   * Takes the lock, or waits for the last owner's heartbeats to stop. Called before the first transaction of a connection.
   * @throws StoreTakenOver if another server owns the store
   */
  void begin(Handle handle, GroupLog groups) throws SQLException {
    connections.requireLease(handle);
    Optional<SessionLocks> locks = connections.dialect().locks();
    if (locks.isPresent()) {
      lock(handle, locks.get());
    } else if (connections.shard().isEmpty() && ownEpoch == GroupLog.NOBODY) {
      watch(groups);
    }
  }

  /**
   * Checks, within the first transaction, that the session may continue after this row. Any later owner either sees the session's row or takes its number.
   * @throws StoreTakenOver if the session may not continue
   */
  void follow(Handle handle, Newest newest) throws SQLException {
    connections.requireLease(handle);
    if (connections.shard().isPresent() || connections.dialect().locks().isPresent()) {
      return;
    }
    if (ownEpoch == GroupLog.NOBODY) {
      if (!isFree(newest)) {
        throw new StoreTakenOver("the store has a new owner");
      }
    } else if (newest.epoch() < ownEpoch || newest.epoch() > triedEpoch) {
      // Fails even if the other server is gone, because this server has cached topics and users
      // from before.
      throw new StoreTakenOver("the newest group is not of this server");
    }
  }

  /**
   * Records that a session is about to commit its first row.
   */
  void tries(long epoch) {
    triedEpoch = epoch;
  }

  /**
   * Records that the session has committed its first row.
   */
  void succeeded() {
    ownEpoch = triedEpoch;
  }

  private void lock(Handle handle, SessionLocks locks) throws SQLException {
    if (locks.own(handle)) {
      return;
    }
    // With a lease, any session that still holds the lock has lost the shard: its server has
    // stopped, hangs or is partitioned.
    if (connections.shard().isPresent()) {
      locks.evict(handle);
      if (locks.own(handle)) {
        return;
      }
    }
    throw new StoreTakenOver("the store is locked");
  }

  private void watch(GroupLog groups) throws SQLException {
    Newest first = groups.newest();
    Newest newest = first;
    for (int look = 0; look < SILENT_LOOKS && !isFree(newest); look++) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LOOK_MS));
      newest = SerializationFailures.repeated(groups::newest);
      if (newest.number() != first.number() && !isFree(newest)) {
        throw new StoreTakenOver("the store's owner is writing");
      }
    }
    silentGroup = newest.number();
  }

  private boolean isFree(Newest newest) {
    return newest.epoch() == GroupLog.NOBODY || newest.number() == silentGroup;
  }
}
