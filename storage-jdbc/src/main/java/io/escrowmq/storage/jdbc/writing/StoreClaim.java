package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.SerializationFailures;
import io.escrowmq.storage.jdbc.database.SessionLocks;
import io.escrowmq.storage.jdbc.database.StoreTakenOverException;
import io.escrowmq.storage.jdbc.writing.GroupLog.Newest;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jdbi.v3.core.Handle;

/**
 * Decides whether this server may own the store, across all sessions of its writer. Ownership comes
 * from a lease or a database lock. If there is neither, the owner adds a row to the {@link
 * GroupLog} every second and a final row when it leaves, and a store without new rows counts as
 * having no owner. If that assumption is wrong, the log still lets only one of the two servers
 * write. Not thread-safe.
 */
public final class StoreClaim {

  private static final long POLL_INTERVAL_MS = 100;

  /** Four seconds, in which an owner has missed three heartbeat rows. */
  private static final int MAX_SILENT_POLLS = 40;

  private final ConnectionFactory connectionFactory;

  /** The newest group of an owner that stopped sending heartbeats. */
  private long silentGroup = -1;

  /** The epoch of this server's last session. */
  private long ownEpoch = GroupLog.NO_OWNER;

  /**
   * The epoch of a later session, whose commit may have succeeded although it reported a failure.
   */
  private long triedEpoch = GroupLog.NO_OWNER;

  public StoreClaim(ConnectionFactory connectionFactory) {
    this.connectionFactory = connectionFactory;
  }

  public ConnectionFactory connectionFactory() {
    return connectionFactory;
  }

  /**
   * Takes the lock, or waits for the last owner's heartbeats to stop. Called before the first
   * transaction of a connection.
   *
   * @throws StoreTakenOverException if another server owns the store
   */
  void begin(Handle handle, GroupLog groups) throws SQLException {
    connectionFactory.requireLease(handle);
    Optional<SessionLocks> locks = connectionFactory.dialect().locks();
    if (locks.isPresent()) {
      lock(handle, locks.get());
    } else if (connectionFactory.shard().isEmpty() && ownEpoch == GroupLog.NO_OWNER) {
      awaitOwnerSilence(groups);
    }
  }

  /**
   * Checks, within the first transaction, that the session may continue after this row. Any later
   * owner either sees the session's row or takes its number.
   *
   * @throws StoreTakenOverException if the session may not continue
   */
  void follow(Handle handle, Newest newest) throws SQLException {
    connectionFactory.requireLease(handle);
    if (connectionFactory.shard().isPresent() || connectionFactory.dialect().locks().isPresent()) {
      return;
    }
    if (ownEpoch == GroupLog.NO_OWNER) {
      if (!isFree(newest)) {
        throw new StoreTakenOverException("the store has a new owner");
      }
    } else if (newest.epoch() < ownEpoch || newest.epoch() > triedEpoch) {
      // Fails even if the other server is gone, because this server has cached topics and users
      // from before.
      throw new StoreTakenOverException("the newest group was not written by this server");
    }
  }

  /** Records that a session is about to commit its first row. */
  void beforeFirstCommit(long epoch) {
    triedEpoch = epoch;
  }

  /** Records that the session has committed its first row. */
  void afterFirstCommit() {
    ownEpoch = triedEpoch;
  }

  private void lock(Handle handle, SessionLocks locks) throws SQLException {
    if (locks.tryLockStore(handle)) {
      return;
    }
    // With a lease, any session that still holds the lock has lost the shard: its server has
    // stopped, hangs or is partitioned.
    if (connectionFactory.shard().isPresent()) {
      locks.evict(handle);
      if (locks.tryLockStore(handle)) {
        return;
      }
    }
    throw new StoreTakenOverException("the store is locked");
  }

  private void awaitOwnerSilence(GroupLog groups) throws SQLException {
    Newest first = groups.newest();
    Newest newest = first;
    for (int poll = 0; poll < MAX_SILENT_POLLS && !isFree(newest); poll++) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_INTERVAL_MS));
      newest = SerializationFailures.withRetries(groups::newest);
      if (newest.number() != first.number() && !isFree(newest)) {
        throw new StoreTakenOverException("the store's current owner is still writing");
      }
    }
    silentGroup = newest.number();
  }

  private boolean isFree(Newest newest) {
    return newest.epoch() == GroupLog.NO_OWNER || newest.number() == silentGroup;
  }
}
