package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.history.CommitMark;
import io.escrowmq.database.store.history.RewindDetector;
import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.SerializationRetrier;
import io.escrowmq.storage.jdbc.database.SessionLocks;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.database.StoreRewoundException;
import io.escrowmq.storage.jdbc.database.StoreTakenOverException;
import io.escrowmq.storage.jdbc.writing.GroupLog.Newest;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jdbi.v3.core.Handle;

/**
 * Decides whether this server may own the store, across all sessions of its writer. Ownership comes
 * from a shard lease or a database lock. If there is neither, the owner adds a heartbeat row to the
 * {@link GroupLog} every second, and a store without new rows counts as unowned. If that assumption
 * is wrong, the {@link GroupLog} still lets only one of two servers commit. A lock is lost with its
 * connection, so after a reconnect this class always checks in the {@link GroupLog} that no other
 * server has written meanwhile. Not thread-safe.
 */
public final class StoreOwnershipGuard {

  private static final long POLL_INTERVAL_MS = 100;

  /**
   * The number of polls without a new heartbeat row after which the owner counts as dead. The polls
   * take four seconds, in which the owner misses three heartbeats.
   */
  private static final int MAX_SILENT_POLLS = 40;

  private final ConnectionFactory connectionFactory;
  private final RewindDetector rewindDetector;
  private final OriginTracker originTracker;

  /** The number of the last row that a dead owner added to the {@link GroupLog}. */
  private long silentGroup = -1;

  /** The epoch of this server's last session. */
  private long ownEpoch = GroupLog.NO_OWNER;

  /**
   * The epoch of this server's latest attempt to start a session. The attempt's first commit may
   * have succeeded even if it reported a failure.
   */
  private long triedEpoch = GroupLog.NO_OWNER;

  /** The number of the row of that attempt. */
  private long triedGroup;

  /** The number of the last group commit of this server's previous session. */
  private long ownGroup;

  /** Whether the tables were seen to change or disappear while the database was running. */
  private boolean tablesChanged;

  /** Whether the database has lost acknowledged commits while the store was open. */
  private boolean rewound;

  /** Whether another server has written to the store while this server had it open. */
  private boolean replaced;

  public StoreOwnershipGuard(
      ConnectionFactory connectionFactory,
      RewindDetector rewindDetector,
      OriginTracker originTracker) {
    this.connectionFactory = connectionFactory;
    this.rewindDetector = rewindDetector;
    this.originTracker = originTracker;
  }

  public OriginTracker originTracker() {
    return originTracker;
  }

  public RewindDetector rewindDetector() {
    return rewindDetector;
  }

  /**
   * Whether the database has lost acknowledged commits while the store was open, so that the caches
   * are wrong.
   */
  boolean isRewound() {
    return rewound;
  }

  /** Whether this server has lost the store for good, and need not try to reconnect. */
  boolean isReplaced() {
    return replaced;
  }

  /** Records the last group of a session that has ended, and the reason. */
  void sessionEnded(long lastGroup, Exception reason) {
    ownGroup = lastGroup;
    tablesChanged = reason instanceof StoreTakenOverException;
    connectFailed(reason);
  }

  /** Records why a session could not be opened. */
  void connectFailed(Exception reason) {
    SQLException failure = SqlFailure.unwrap(reason);
    tablesChanged |=
        SqlFailure.isMissingTable(failure) || GroupLog.NO_DATA.equals(failure.getSQLState());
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
   * Checks, within the first transaction, that the session may continue after the newest row of the
   * {@link GroupLog}. A competing server either sees the row that this session adds, or inserts a
   * row with the same number first, which makes this session fail.
   *
   * @throws StoreTakenOverException if another server has written to the store
   * @throws StoreRewoundException if the database went back in time, and the session must not
   *     record the rewind
   */
  void requireMayContinue(Handle handle, Newest newest) throws SQLException {
    connectionFactory.requireLease(handle);
    if (ownEpoch != GroupLog.NO_OWNER) {
      resume(newest);
    } else if (connectionFactory.shard().isEmpty()
        && connectionFactory.dialect().locks().isEmpty()
        && !isFree(newest)) {
      throw new StoreTakenOverException("the store has a new owner");
    }
  }

  private void resume(Newest newest) throws SQLException {
    CommitMark mark = newest.counters().mark();
    if (rewindDetector.isRewound(mark)) {
      if (tablesChanged && !rewound) {
        // A restore may still be loading tables, and a write could make it fail.
        throw new StoreRewoundException(false);
      }
      rewound = true;
    } else if (rewound) {
      // The previous connection attempt has recorded the rewind, although its commit reported a
      // failure.
      throw new StoreRewoundException(true);
    } else if (rewindDetector.lacksOwnCommits(mark) || isOfAnotherServer(newest)) {
      // Fail even if the other server has stopped since, because this server's cached topics and
      // users may be stale.
      replaced = true;
      throw new StoreTakenOverException("the newest group was not written by this server");
    }
  }

  /**
   * Checks that none of this server's messages is missing, if the tables were changed externally. A
   * restore loads the tables one by one, so the newest group's row may exist before the messages
   * do.
   *
   * @throws StoreRewoundException if messages are missing, because a write would reuse their
   *     offsets
   */
  void requireCompleteTables(Map<QueueId, QueueHead> found) throws StoreRewoundException {
    if (tablesChanged && !rewound && rewindDetector.lacksMessages(found)) {
      throw new StoreRewoundException(false);
    }
  }

  /**
   * Whether another server wrote the newest row. A row with an earlier epoch than this server's
   * counts only if its number is above {@code ownGroup}; otherwise a database crash may merely have
   * lost this server's non-durable commits.
   */
  private boolean isOfAnotherServer(Newest newest) {
    if (newest.epoch() > triedEpoch) {
      return true;
    }
    if (newest.epoch() > ownEpoch) {
      // Another server can get the epoch of a failed attempt. An attempt adds at most one row.
      return triedGroup - newest.number() != triedEpoch - newest.epoch();
    }
    return newest.epoch() < ownEpoch && newest.number() > ownGroup;
  }

  /** Records that a session is about to commit its first row. */
  void beforeFirstCommit(long epoch, long group) {
    triedEpoch = epoch;
    triedGroup = group;
  }

  /** Records that the session has committed its first row. */
  void afterFirstCommit() {
    ownEpoch = triedEpoch;
  }

  private void lock(Handle handle, SessionLocks locks) throws SQLException {
    if (locks.tryLockStore(handle)) {
      return;
    }
    // This server holds the shard's lease, so a session that still holds the lock belongs to a
    // former owner, which has stopped, hangs or is partitioned. Evict that session.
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
      TimeSource.system().sleep(Duration.ofMillis(POLL_INTERVAL_MS));
      newest = SerializationRetrier.withRetries(groups::newest);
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
