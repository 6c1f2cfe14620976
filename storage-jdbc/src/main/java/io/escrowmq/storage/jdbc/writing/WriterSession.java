package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.history.RewindDetector;
import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.CommitDurability;
import io.escrowmq.database.store.writing.GroupBatchEvaluator;
import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.PreparedGroup;
import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.database.store.writing.WriterJob;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.PrimaryConnector;
import io.escrowmq.storage.jdbc.database.SerializationRetrier;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.database.StoreRewoundException;
import io.escrowmq.storage.jdbc.database.StoreTakenOverException;
import io.escrowmq.storage.jdbc.database.UnreplicatedCommitException;
import io.escrowmq.storage.jdbc.rows.BoundStatement;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;

/**
 * The writer's connection, and the ownership of the store that comes with it. Each session has its
 * own epoch. Every transaction adds a row to the {@link GroupLog}, which fails if another session
 * has advanced the store. Used by the writer thread only.
 */
public final class WriterSession {

  private final Handle handle;
  private final SqlDialect dialect;
  private final ConnectionFactory connectionFactory;
  private final PrimaryConnector primary;
  private final QueueHeadCache queueHeadCache;
  private final BucketRegistry bucketRegistry;
  private final DeletedRowVersions deletedRows;
  private final RewindDetector rewindDetector;
  private final GroupLog groups;
  private final InitialState initial;
  private final WriterStateCache stateCache = new WriterStateCache();
  private StoreCounters counters;

  private WriterSession(
      Handle handle,
      StoreOwnershipGuard ownership,
      OwnerCache cache,
      InitialState initial,
      StoreCounters counters) {
    this.handle = handle;
    this.dialect = ownership.connectionFactory().dialect();
    this.connectionFactory = ownership.connectionFactory();
    this.primary = ownership.connectionFactory().primary();
    this.rewindDetector = ownership.rewindDetector();
    this.queueHeadCache = cache.queueHeadCache();
    this.bucketRegistry = cache.bucketRegistry();
    this.deletedRows = cache.deletedRows();
    this.groups = new GroupLog(handle, dialect);
    this.initial = initial;
    this.counters = counters;
  }

  /** The state of the store when the session was opened. */
  private record InitialState(
      GroupLog.Newest newest,
      Map<QueueId, Long> grown,
      BucketRotation rotation,
      CommitDurability durability,
      long groupBytes) {}

  /**
   * Connects, takes ownership of the store unless another server has it, and reads the heads and
   * counters. If the database has lost acknowledged commits, records the loss in the store.
   *
   * @throws StoreRewoundException if the database went back in time since the previous session
   */
  public static WriterSession open(StoreOwnershipGuard ownership, OwnerCache cache)
      throws SQLException {
    return SerializationRetrier.withRetries(() -> connect(ownership, cache));
  }

  private static WriterSession connect(StoreOwnershipGuard ownership, OwnerCache cache)
      throws SQLException {
    BucketRegistry bucketRegistry = cache.bucketRegistry();
    Handle handle = ownership.connectionFactory().open(ConnectionFactory.WRITER);
    try {
      SqlDialect dialect = ownership.connectionFactory().dialect();
      GroupLog groups = new GroupLog(handle, dialect);
      ownership.connectionFactory().requireSync(handle);
      ownership.begin(handle, groups);
      dialect.prepareWriter(handle);
      CommitDurability durability = dialect.durability(handle);
      ownership.originTracker().identify(handle, dialect);
      // Keep auto-commit off and commit on the JDBC connection. Handle.begin() and commit() would
      // switch auto-commit twice per group, which costs two round trips on MariaDB. Without
      // begin(), Handle.commit() and rollback() do nothing.
      handle.getConnection().setAutoCommit(false);
      GroupLog.Newest newest = groups.newest();
      ownership.requireMayContinue(handle, newest);
      ownership.originTracker().onNewest(newest, ownership.rewindDetector());
      StoreCounters counters = newest.counters().copy();
      counters.lastGroup++;
      // This row fences earlier sessions: their next commit would need the same group number.
      groups.add(newest.nextEpoch(), counters);
      BucketRotation rotation =
          BucketRotation.begin(handle, dialect, bucketRegistry, counters.lastPosition);
      Map<QueueId, QueueHead> ends = QueueHeadLoader.read(handle, bucketRegistry.all());
      ownership.requireCompleteTables(ends);
      Optional<RewindDetector.Detection> rewind =
          ownership.rewindDetector().detect(newest.counters().mark(), ends);
      if (rewind.isPresent()) {
        new RewindRecorder(handle, dialect, bucketRegistry).record(rewind.get(), counters);
        // After a rewind of an open store, this server must reopen the store. Mark the store as
        // unowned, so that the server does not wait for its own heartbeats to time out.
        groups.add(ownership.isRewound() ? GroupLog.NO_OWNER : newest.nextEpoch(), counters);
      }
      ownership.connectionFactory().primary().verifyCommit(handle.getConnection());
      ownership.beforeFirstCommit(newest.nextEpoch(), counters.lastGroup);
      // Commit in a separate request, so that a conflict with a competing server stays retriable.
      handle.getConnection().commit();
      ownership.connectionFactory().primary().verifyCommit(handle.getConnection());
      dialect.ensureDurability(handle, true);
      // A standby receives commits in order, so this commit confirms those of earlier sessions.
      ownership.connectionFactory().awaitingReplication(false);
      if (ownership.isRewound()) {
        throw new StoreRewoundException(true);
      }
      ownership.afterFirstCommit();
      InitialState initialState =
          new InitialState(
              newest,
              publish(ends, cache.queueHeadCache()),
              rotation,
              durability,
              ownership.connectionFactory().options().groupBytes());
      ownership.rewindDetector().sessionStarted(counters.mark());
      return new WriterSession(handle, ownership, cache, initialState, counters);
    } catch (SQLException | RuntimeException e) {
      handle.close();
      throw e;
    }
  }

  /** Returns the last group before this session, with the epoch of its writer. */
  public GroupLog.Newest previous() {
    return initial.newest;
  }

  /** Returns the durability of the database's commits. */
  public CommitDurability durability() {
    return initial.durability;
  }

  public long epoch() {
    return initial.newest.nextEpoch();
  }

  /**
   * Returns the queues that had more messages in the database than in the cache when this session
   * opened, with their next offsets.
   */
  public Map<QueueId, Long> grown() {
    return initial.grown;
  }

  /** Returns the committed counters. The caller must not modify them. */
  public StoreCounters counters() {
    return counters;
  }

  public Handle handle() {
    return handle;
  }

  public SqlDialect dialect() {
    return dialect;
  }

  /** Creates the next bucket (table partition) once the current one is half full. */
  public void createNextBucketIfDue(long nowNs) throws SQLException {
    initial.rotation.createNextIfDue(this, nowNs);
  }

  /**
   * Executes the batches of the group that fit into one transaction, which is not committed yet.
   * The group is first evaluated against the {@link WriterStateCache}. Unless the database confirms
   * that state, the group is evaluated again against the tables.
   *
   * @param isRetry whether an earlier attempt has failed, in which case the cache is skipped
   */
  public PreparedGroup prepare(
      List<WriterJob.Write> group, long clockMs, StoredDecisions decisions, boolean isRetry)
      throws SQLException {
    primary.verify(handle.getConnection());
    PreparedGroup prepared = isRetry ? null : prepareFromCache(group, clockMs, decisions);
    if (prepared == null) {
      rollback();
      prepared = evaluate(newOverlay(group), group, clockMs, decisions);
      flush(prepared, false);
    }

    return prepared;
  }

  /** Returns null if the database has not confirmed the cached state. */
  private @Nullable PreparedGroup prepareFromCache(
      List<WriterJob.Write> group, long clockMs, StoredDecisions decisions) throws SQLException {
    GroupOverlay overlay = newOverlay(group);
    boolean cached = stateCache.fill(overlay);
    PreparedGroup prepared = evaluate(overlay, group, clockMs, decisions);
    try {
      flush(prepared, true);
    } catch (SQLException | JdbiException e) {
      if (e instanceof StoreTakenOverException || SqlFailure.isDuplicate(e)) {
        return null;
      }
      throw e;
    }
    // A group without changes does not pass the fence.
    return cached && !prepared.changes() ? null : prepared;
  }

  private GroupOverlay newOverlay(List<WriterJob.Write> group) {
    GroupOverlay overlay = new GroupOverlay(counters.copy(), queueHeadCache);
    group.forEach(job -> overlay.readSet.add(job.batch().mutations()));
    initial.rotation.rotateIfFull(overlay.counters);
    return overlay;
  }

  private PreparedGroup evaluate(
      GroupOverlay overlay, List<WriterJob.Write> group, long clockMs, StoredDecisions decisions)
      throws SQLException {
    new GroupPrefetcher(handle, dialect, queueHeadCache, deletedRows).fill(overlay);
    return new GroupBatchEvaluator(overlay, clockMs, decisions).evaluate(group, initial.groupBytes);
  }

  /**
   * Writes the group's changes and its row of the {@link GroupLog}.
   *
   * @param together whether that row and the check of the host share a request with the changes.
   *     The error of such a request does not show which of the three has failed
   */
  private void flush(PreparedGroup prepared, boolean together) throws SQLException {
    if (!prepared.changes()) {
      primary.verifyCommit(handle.getConnection());
      return;
    }
    GroupOverlay overlay = prepared.overlay();
    StatementPipeline pipeline = new StatementPipeline(handle, dialect);
    Optional<BoundStatement> relaxed =
        prepared.durable() ? Optional.empty() : dialect.relaxedDurability();
    if (relaxed.isPresent()) {
      pipeline.add(relaxed.get(), StatementPipeline.ANY_COUNT);
    }
    GroupFlusher groupFlusher =
        new GroupFlusher(pipeline, bucketRegistry, new RowWriter(pipeline, dialect, deletedRows));
    if (together) {
      overlay.counters.lastGroup++;
      groups.trim(overlay.counters);
      pipeline.add(groups.insertion(epoch(), overlay.counters), 1);
      groupFlusher.write(overlay);
    } else {
      write(overlay.counters);
      groupFlusher.write(overlay);
    }
    // A failure of the host's check is a certain rollback here, unlike one in the commit.
    Optional<BoundStatement> check = primary.commitCheck(handle.getConnection(), dialect);
    if (together && check.isPresent()) {
      pipeline.add(check.get(), 0);
      pipeline.flush();
    } else {
      pipeline.flush();
      primary.verifyCommit(handle.getConnection());
    }
  }

  public void commit(PreparedGroup preparedGroup) throws SQLException {
    commit();
    stateCache.update(preparedGroup.overlay());
    if (dialect.seeksNewestRowVersion()) {
      deletedRows.committed(preparedGroup.overlay());
    }
    if (preparedGroup.changes()) {
      dialect.ensureDurability(handle, preparedGroup.durable());
      counters = preparedGroup.overlay().counters;
      initial.rotation.written(preparedGroup.overlay());
    }
  }

  /** Commits a maintenance job that changed the counters. */
  public void commit(StoreCounters changed) throws SQLException {
    commitDurably(changed);
    rewindDetector.committed(changed.mark());
  }

  private void commitDurably(StoreCounters changed) throws SQLException {
    primary.verifyCommit(handle.getConnection());
    commit();
    dialect.ensureDurability(handle, true);
    counters = changed;
  }

  /**
   * Commits. A failure is retriable only if the transaction was certainly rolled back; otherwise
   * the next session must determine the outcome.
   */
  private void commit() throws SQLException {
    try {
      primary.commit(handle, dialect);
    } catch (SQLException e) {
      if (e.getCause() instanceof UnreplicatedCommitException
          || (SqlFailure.of(e) == SqlFailure.LOST
              && durability().durable().contains(Mishap.NODE_LOSS))) {
        connectionFactory.awaitingReplication(true);
      }
      if (SqlFailure.of(e) == SqlFailure.RETRY && !dialect.isRolledBack(e)) {
        throw new SQLNonTransientConnectionException(SqlFailure.firstLine(e), "08007", e);
      }
      throw e;
    }
  }

  /**
   * Inserts the counters as the next row of the {@link GroupLog}. Throws if another session has
   * taken the store over.
   */
  public void write(StoreCounters changed) throws SQLException {
    changed.lastGroup = counters.lastGroup + 1;
    groups.add(epoch(), changed);
  }

  /**
   * Whether this session must write heartbeat rows, because other servers take over the store when
   * it adds no rows for a while.
   */
  public boolean needsHeartbeats() {
    return dialect.locks().isEmpty();
  }

  /**
   * Checks that the host is still the primary and that its newest group is this session's, and
   * writes a heartbeat row if other servers need one.
   */
  public void ping() throws SQLException {
    primary.verify(handle.getConnection());
    if (needsHeartbeats()) {
      commitEmptyGroup(epoch());
      return;
    }
    long newest = groups.newest().number();
    rollback();
    if (newest != counters.lastGroup) {
      throw new StoreTakenOverException(
          "the newest group is " + newest + " instead of " + counters.lastGroup);
    }
  }

  public void rollback() throws SQLException {
    handle.getConnection().rollback();
  }

  /**
   * Marks the store as unowned, so that the next server can take over immediately. Does nothing on
   * a database with locks, where releasing the lock has this effect.
   */
  public void leave() throws SQLException {
    if (needsHeartbeats()) {
      commitEmptyGroup(GroupLog.NO_OWNER);
    }
  }

  /**
   * Commits only a new row of the {@link GroupLog} with the given epoch, as a heartbeat or to
   * release the store.
   */
  private void commitEmptyGroup(long epoch) throws SQLException {
    boolean _ =
        withRetries(_ -> {
          StoreCounters same = counters.copy();
          same.lastGroup++;
          groups.add(epoch, same);
          commitDurably(same);
          return false;
        });
  }

  /** Runs work that ends its own transaction, and retries it after each serialization failure. */
  public boolean withRetries(MaintenanceJob.Work work) throws SQLException {
    return SerializationRetrier.withRetries(() -> {
      try {
        return work.run(this);
      } catch (SQLException | JdbiException e) {
        if (SqlFailure.of(e) == SqlFailure.RETRY) {
          rollback();
        }
        throw e;
      }
    });
  }

  /** Closes the connection, which releases the store. */
  public void close() {
    deletedRows.clear();
    handle.close();
  }

  /**
   * Puts the heads into the cache, and returns the next offsets of the queues that have grown
   * beyond their cached head.
   */
  private static Map<QueueId, Long> publish(
      Map<QueueId, QueueHead> found, QueueHeadCache queueHeadCache) {
    Map<QueueId, Long> grown = new HashMap<>();
    found.forEach((queue, head) -> {
      if (head.next() > queueHeadCache.bounds(queue).max()) {
        grown.put(queue, head.next());
      }
    });
    queueHeadCache.publish(found);
    return grown;
  }
}
