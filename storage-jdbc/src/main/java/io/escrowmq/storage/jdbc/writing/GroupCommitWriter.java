package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.JobQueue;
import io.escrowmq.database.store.writing.PreparedGroup;
import io.escrowmq.database.store.writing.ReceiptDispatcher;
import io.escrowmq.database.store.writing.StoreHealthTracker;
import io.escrowmq.database.store.writing.WriteDeadlineWatchdog;
import io.escrowmq.database.store.writing.WriteFailures;
import io.escrowmq.database.store.writing.WriterJob;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.storage.jdbc.database.SerializationRetrier;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.database.StoreRewoundException;
import io.escrowmq.storage.jdbc.database.StoreTakenOverException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single thread that modifies the store. All jobs that are pending at the start of an iteration
 * form one transaction. If the database rejects a group, its batches are retried individually, so
 * that one bad batch does not fail the others. While the database is unavailable, the writer fails
 * jobs immediately and keeps reconnecting. It stops for good if another server has taken the store
 * over, or if the database has lost acknowledged commits.
 */
public final class GroupCommitWriter implements Runnable {

  private static final Logger LOG = LoggerFactory.getLogger(GroupCommitWriter.class);
  private static final int MAX_ATTEMPTS = 5;
  private static final long IDLE_MS = 1_000;
  private static final long RECONNECT_MS = 250;

  private final StoreOwnershipGuard ownership;
  private final OwnerCache cache;
  private final JobQueue jobs;
  private final ReceiptDispatcher receiptDispatcher;
  private final StoreHealthTracker healthTracker;
  private final WriteDeadlineWatchdog watchdog;
  private final StallLog stalls;
  private final TimeSource time;
  private @Nullable WriterSession session;

  /** Whether writes keep failing, so that a new session must pass a {@link WriteProbe}. */
  private boolean needsProbe;

  /** The last logged reason for a rejected batch. */
  private String lastRejection = "";

  /** The latest group commit at the last heartbeat check. */
  private ObservedGroup newest = new ObservedGroup(0, 0);

  /** The number of a group, and when the writer first saw that number. */
  private record ObservedGroup(long number, long sinceNs) {}

  public GroupCommitWriter(
      StoreOwnershipGuard ownership,
      WriterSession session,
      OwnerCache cache,
      JobQueue jobs,
      ReceiptDispatcher receiptDispatcher,
      WriterDependencies dependencies) {
    this.ownership = ownership;
    this.session = session;
    this.cache = cache;
    this.jobs = jobs;
    this.receiptDispatcher = receiptDispatcher;
    this.healthTracker = dependencies.healthTracker();
    this.watchdog = dependencies.watchdog();
    this.stalls = dependencies.stalls();
    this.time = dependencies.time();
  }

  /** The writer's dependencies: the store's health, the watchdog, the stall log and the clock. */
  public record WriterDependencies(
      StoreHealthTracker healthTracker,
      WriteDeadlineWatchdog watchdog,
      StallLog stalls,
      TimeSource time) {}

  @Override
  public void run() {
    while (!jobs.isDrained()) {
      // Reconnect before taking jobs: while reconnecting blocks, the jobs stay in the queue, where
      // the watchdog can fail them as certainly not written.
      reconnect();
      List<WriterJob> group = jobs.take(session == null && !needsProbe ? RECONNECT_MS : IDLE_MS);
      watchdog.workStarted(group);
      long startNs = stalls.start();
      try {
        work(group);
        heartbeatIfDue();
        healthTracker.expireBatchFailure(time.nanos());
      } catch (RuntimeException e) {
        LOG.error("the writer hit an unexpected error; the group is rejected", e);
        onConnectionLost(e);
        group.forEach(job -> job.fail(e));
      } finally {
        stalls.end(StallCause.DATABASE, startNs);
        watchdog.workFinished();
      }
    }
    WriterSession last = session;
    if (last != null) {
      try {
        last.leave();
      } catch (SQLException | JdbiException e) {
        LOG.info(
            "could not release the store, so the next server will wait a few seconds for"
                + " it: {}",
            SqlFailure.firstLine(e));
      }
      close(last);
    }
  }

  /**
   * Writes a heartbeat row if the session needs heartbeats and has not added a group recently. A
   * busy writer may need one too, because batches that change nothing add no row.
   */
  private void heartbeatIfDue() {
    WriterSession open = session;
    if (open == null || !open.needsHeartbeats()) {
      return;
    }
    long nowNs = time.nanos();
    if (open.counters().lastGroup != newest.number()) {
      newest = new ObservedGroup(open.counters().lastGroup, nowNs);
    } else if (nowNs - newest.sinceNs() >= TimeUnit.MILLISECONDS.toNanos(IDLE_MS)) {
      ping();
    }
  }

  private void work(List<WriterJob> group) {
    if (group.isEmpty()) {
      ping();
      return;
    }
    if (group.getFirst() instanceof MaintenanceJob maintenance) {
      runMaintenance(maintenance);
      return;
    }
    write(group.stream().map(WriterJob.Write.class::cast).toList(), 1);
  }

  /** Checks that the database is reachable when there is nothing to write. */
  private void ping() {
    WriterSession open = session;
    if (open != null) {
      try {
        open.ping();
      } catch (SQLException | JdbiException e) {
        if (healthTracker.isDown()) {
          onConnectionLost(e);
        } else {
          // Only this connection may have failed, so do not mark the store as down: new writes then
          // wait for the reconnect instead of failing.
          LOG.info("the connection to the database has ended: {}", SqlFailure.firstLine(e));
          dropSession(e);
        }
      }
    }
  }

  private void write(List<WriterJob.Write> all, int attempt) {
    List<WriterJob.Write> group = receiptDispatcher.dropExpired(all);
    WriterSession open = session;
    if (group.isEmpty()) {
      return;
    }
    if (open == null) {
      fail(group, WriteFailures.notWritten(healthTracker.reason()));
      return;
    }
    long startNs = stalls.start();
    PreparedGroup preparedGroup;
    try {
      open.createNextBucketIfDue(time.nanos());
      preparedGroup = open.prepare(group, time.nowMs(), cache.decisions(), attempt > 1);
    } catch (SQLException | JdbiException e) {
      recover(group, SqlFailure.unwrap(e), attempt);
      return;
    }
    watchdog.deferRest(group, preparedGroup);
    try {
      open.commit(preparedGroup);
    } catch (SQLException | JdbiException e) {
      if (SqlFailure.of(e) == SqlFailure.RETRY) {
        recover(preparedGroup.group(), SqlFailure.unwrap(e), attempt);
      } else {
        resolveInDoubtCommit(preparedGroup, open, SqlFailure.unwrap(e), attempt);
      }
      return;
    }
    // The receipts' callbacks look up the cause of their delay.
    stalls.end(StallCause.DATABASE, startNs);
    finish(preparedGroup);
  }

  /**
   * Finishes a committed group: makes it visible to readers, and then completes the callers'
   * receipts.
   */
  private void finish(PreparedGroup preparedGroup) {
    GroupOverlay committed = preparedGroup.overlay();
    if (preparedGroup.changes()) {
      cache.holdCounts().committed(committed.counters.lastGroup, committed.holdCountChanges());
      committed.publish(cache.tail(), cache.dueTimeLowerBounds());
    }
    if (preparedGroup.significant()) {
      ownership.rewindDetector().committed(committed.counters.mark());
    }
    healthTracker.written(committed.counters);
    receiptDispatcher.complete(preparedGroup);
  }

  /** Handles a group that was not committed: retries it, splits it, or fails it. */
  private void recover(List<WriterJob.Write> group, SQLException failure, int attempt) {
    // A missing table is not the fault of a batch: a restore may have dropped the table.
    SqlFailure kind = SqlFailure.isMissingTable(failure) ? SqlFailure.LOST : SqlFailure.of(failure);
    if (kind != SqlFailure.LOST) {
      rollBack();
    }
    switch (kind) {
      case RETRY -> {
        if (attempt < MAX_ATTEMPTS || SerializationRetrier.pauseIfRetriable(failure, attempt)) {
          write(group, attempt + 1);
        } else {
          fail(group, WriteFailures.notWritten(SqlFailure.firstLine(failure)));
        }
      }
      case LOST -> {
        onConnectionLost(failure);
        needsProbe |= attempt >= MAX_ATTEMPTS;
        if (attempt < MAX_ATTEMPTS && reconnect()) {
          write(group, attempt + 1);
        } else {
          fail(group, WriteFailures.notWritten(healthTracker.reason()));
        }
      }
      case FULL -> {
        healthTracker.full(SqlFailure.firstLine(failure));
        fail(
            group,
            new StorageException.Full(
                "the database is out of space: " + SqlFailure.firstLine(failure), failure));
      }
      case UNABLE -> {
        if (probe()) {
          split(group, failure);
        } else {
          fail(group, WriteFailures.notWritten(healthTracker.reason()));
        }
      }
      case REFUSED -> split(group, failure);
    }
  }

  /** Returns true if the database can store messages; otherwise marks the store as down. */
  private boolean probe() {
    WriterSession open = session;
    if (open == null) {
      return false;
    }
    try {
      WriteProbe.run(open, time.nowMs());
      needsProbe = false;
    } catch (SQLException e) {
      needsProbe = true;
      onConnectionLost(e);
    }
    return !needsProbe;
  }

  private void split(List<WriterJob.Write> group, SQLException failure) {
    if (group.size() > 1) {
      group.forEach(job -> write(List.of(job), 1));
      return;
    }
    String reason = SqlFailure.firstLine(failure);
    if (!reason.equals(lastRejection)) {
      lastRejection = reason;
      LOG.warn("the database refused a batch (repeats of this reason are not logged): {}", reason);
    }
    if (SqlFailure.of(failure) == SqlFailure.REFUSED) {
      fail(
          group,
          new IllegalArgumentException("the database refused the batch: " + reason, failure));
      return;
    }
    healthTracker.batchFailed(reason, time.nanos());
    fail(
        group,
        SqlFailure.isMissingPrivilege(failure)
            ? WriteFailures.notWritten(reason)
            : WriteFailures.batchNotWritten(reason));
  }

  /**
   * Resolves a commit whose connection was lost. Reconnects, and checks whether the lost session's
   * last row of {@code mq_group} has the commit's number; then completes, retries or fails the
   * batches.
   */
  private void resolveInDoubtCommit(
      PreparedGroup preparedGroup, WriterSession lost, SQLException failure, int attempt) {
    long group = preparedGroup.overlay().counters.lastGroup;
    onConnectionLost(failure);
    WriterSession found = awaitSession(preparedGroup.group());
    // Each failed attempt to reconnect may have added one row, with the next epoch.
    long attemptRows = found == null ? -1 : found.previous().epoch() - lost.epoch();
    long lastGroup = found == null ? -1 : found.previous().number() - attemptRows;
    if (attemptRows < 0 || lastGroup > group) {
      fail(
          preparedGroup.group(),
          SqlFailure.unavailable("the outcome of a commit is not known", failure));
    } else if (!preparedGroup.changes() || lastGroup == group) {
      LOG.info("group {} was committed although its connection was lost", group);
      finish(preparedGroup);
    } else if (attempt < MAX_ATTEMPTS) {
      LOG.info("group {} was not committed and is written again", group);
      write(preparedGroup.group(), attempt + 1);
    } else {
      recover(preparedGroup.group(), failure, attempt);
    }
  }

  /** Reconnects for as long as the store is in use. Returns null if the store is lost or closed. */
  private @Nullable WriterSession awaitSession(List<WriterJob.Write> inDoubt) {
    long begunNs = time.nanos();
    Duration timeout =
        Duration.ofMillis(ownership.connectionFactory().options().inDoubtTimeoutMs());
    while (!reconnect() && !healthTracker.isStopped()) {
      if (time.nanos() - begunNs >= timeout.toNanos()) {
        if (jobs.isClosed()) {
          break;
        }
        receiptDispatcher.expire(inDoubt, timeout);
        jobs.take(0).forEach(job -> job.fail(WriteFailures.notWritten(healthTracker.reason())));
      }
      time.sleep(Duration.ofMillis(RECONNECT_MS));
    }
    return session;
  }

  private void runMaintenance(MaintenanceJob maintenance) {
    WriterSession open = session;
    if (open == null) {
      maintenance.fail(WriteFailures.notWritten(healthTracker.reason()));
      return;
    }
    try {
      boolean more = open.withRetries(maintenance.work());
      healthTracker.written(open.counters());
      maintenance.done().complete(more);
    } catch (SQLException | JdbiException e) {
      if (SqlFailure.of(e) == SqlFailure.LOST) {
        onConnectionLost(e);
      } else {
        rollBack();
      }
      maintenance.fail(SqlFailure.unavailable("maintenance of the store failed", e));
    }
  }

  /** Reconnects if necessary. Returns true if there is a session. */
  private boolean reconnect() {
    if (session != null) {
      return true;
    }
    if (healthTracker.isStopped()) {
      return false;
    }
    try {
      WriterSession opened = WriterSession.open(ownership, cache);
      session = opened;
      // The session may be on another host. Before its first write, discard the readers'
      // connections, and then the bounds that their reads have raised.
      ownership.connectionFactory().primary().invalidate();
      cache.dueTimeLowerBounds().reset();
      cache.holdCounts().reset();
      receiptDispatcher.notifyGrown(opened.grown());
      if (needsProbe && !probe()) {
        return false;
      }
      healthTracker.up(opened.durability());
      return true;
    } catch (StoreRewoundException e) {
      healthTracker.rewound(e.isRecorded());
      return false;
    } catch (SQLException | JdbiException e) {
      ownership.connectFailed(e);
      if (ownership.isReplaced()) {
        healthTracker.replaced(SqlFailure.firstLine(e));
      } else {
        reportDown(e);
      }
      return false;
    }
  }

  private void onConnectionLost(Exception reason) {
    reportDown(reason);
    dropSession(reason);
  }

  private void reportDown(Exception reason) {
    healthTracker.down(
        SqlFailure.firstLine(reason),
        reason instanceof StoreTakenOverException
            ? StoreHealthTracker.TAKEN_OVER_REMEDY
            : SqlFailure.remedy(reason));
  }

  private void dropSession(Exception reason) {
    WriterSession lost = session;
    session = null;
    cache.tail().clear();
    if (lost != null) {
      ownership.sessionEnded(lost.counters().lastGroup, reason);
      close(lost);
    }
  }

  private void rollBack() {
    WriterSession open = session;
    if (open == null) {
      return;
    }
    try {
      open.rollback();
    } catch (SQLException e) {
      onConnectionLost(e);
    }
  }

  private static void close(WriterSession session) {
    try {
      session.close();
    } catch (JdbiException e) {
      LOG.debug("closing a connection failed, which is normal for a broken connection", e);
    }
  }

  private void fail(List<WriterJob.Write> group, RuntimeException reason) {
    receiptDispatcher.fail(group, reason);
  }
}
