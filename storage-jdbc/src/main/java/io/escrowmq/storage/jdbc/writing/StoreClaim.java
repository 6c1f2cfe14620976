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
 * Whether this server may have the store, for all sessions of its writer. A lease says so, or a
 * lock of the database. Where there is neither, the owner adds a row to the {@link GroupLog} every
 * second and a last one when it leaves, and a store without new rows has lost its owner. If that
 * proves wrong, the log still lets only one of the two write. Used by one thread at a time.
 */
public final class StoreClaim {

  private static final long LOOK_MS = 100;

  /** Four seconds: an owner has missed three rows. */
  private static final int SILENT_LOOKS = 40;

  private final Connections connections;

  /** The newest group of an owner that was found silent. */
  private long silentGroup = -1;

  /** The epoch of this server's last session. */
  private long ownEpoch = GroupLog.NOBODY;

  /** That of a later session, whose commit may have happened although it failed. */
  private long triedEpoch = GroupLog.NOBODY;

  public StoreClaim(Connections connections) {
    this.connections = connections;
  }

  public Connections connections() {
    return connections;
  }

  /**
   * Before the first transaction of a connection: takes the lock, or watches the last owner.
   *
   * @throws StoreTakenOver if another server has the store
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
   * Within the first transaction: makes sure that the session may go on behind this row. Whoever is
   * given the store later finds the session's row, or takes its number.
   *
   * @throws StoreTakenOver if it may not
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
      // Even if the other one is gone: this server remembers topics and users as they were before.
      throw new StoreTakenOver("the newest group is not of this server");
    }
  }

  /** A session is about to commit its first row. */
  void tries(long epoch) {
    triedEpoch = epoch;
  }

  /** It has done so. */
  void succeeded() {
    ownEpoch = triedEpoch;
  }

  private void lock(Handle handle, SessionLocks locks) throws SQLException {
    if (locks.own(handle)) {
      return;
    }
    // Under a lease, whoever still holds the lock has lost the shard: stopped, hung or cut off.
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
