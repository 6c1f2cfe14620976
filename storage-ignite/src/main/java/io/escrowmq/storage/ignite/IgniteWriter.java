package io.escrowmq.storage.ignite;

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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single thread that modifies a store. All pending batches form one transaction, which is
 * repeated only if it certainly did not commit. During an outage, writes are refused until a
 * heartbeat succeeds. The writer stops for good when it has lost the store.
 */
final class IgniteWriter implements Runnable {

  static final long HEARTBEAT_INTERVAL_MS = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(IgniteWriter.class);
  private static final long POLL_MS = 250;
  private static final int MAX_ATTEMPTS = 5;

  private final StoreSession session;
  private final GroupCommitter committer;
  private final JobQueue jobs;
  private final ReceiptDispatcher receipts;
  private final StoreHealthTracker health;
  private final WriteDeadlineWatchdog watchdog;
  private final StallLog stalls;
  private final TimeSource time;

  /** In real time, because other servers wait for the heartbeats. */
  private long lastCommitMs = TimeSource.system().steadyMs();

  IgniteWriter(
      StoreSession session,
      GroupCommitter committer,
      JobQueue jobs,
      ReceiptDispatcher receipts,
      StoreHealthTracker health,
      WriteDeadlineWatchdog watchdog,
      StallLog stalls,
      TimeSource time) {
    this.session = session;
    this.committer = committer;
    this.jobs = jobs;
    this.receipts = receipts;
    this.health = health;
    this.watchdog = watchdog;
    this.stalls = stalls;
    this.time = time;
  }

  @Override
  public void run() {
    while (!jobs.isDrained()) {
      List<WriterJob> group = jobs.take(POLL_MS);
      watchdog.workStarted(group);
      try {
        if (!group.isEmpty()) {
          commitWithRetries(new ArrayList<>(group));
        }
        heartbeatIfDue();
        health.expireBatchFailure(time.nanos());
      } catch (RuntimeException e) {
        LOG.error("the writer hit an unexpected error; the group is rejected", e);
        group.forEach(job -> job.fail(e));
      } finally {
        watchdog.workFinished();
      }
    }
    if (!health.isDown()) {
      session.release();
    }
  }

  private void commitWithRetries(List<WriterJob> group) {
    long startNs = stalls.start();
    for (int attempt = 1; !health.isDown(); attempt++) {
      try {
        commit(group, startNs);
        return;
      } catch (StorageException e) {
        LOG.debug("attempt {} to commit a group failed", attempt, e);
        if (session.isInDoubt()) {
          reportFailure(e);
          fail(
              group,
              StorageException.retriable(
                  "the outcome of a commit is not known: " + e.getMessage(), e.remedy()));
          return;
        }
        if (attempt == MAX_ATTEMPTS || session.foreign().isPresent()) {
          abandon(group, e);
          return;
        }
        IgniteFailures.backOff(attempt);
      }
    }
    fail(group, WriteFailures.notWritten(health.reason()));
  }

  /** Heartbeats write one table only, so they can succeed while every group fails. */
  private void abandon(List<WriterJob> group, StorageException failure) {
    reportFailure(failure);
    fail(group, WriteFailures.notWritten(health.reason()));
    heartbeatIfDue();
    if (!health.isDown()) {
      health.batchFailed(String.valueOf(failure.getMessage()), time.nanos());
    }
  }

  /** Commits the first jobs, and removes from the list those that are left to a later group. */
  private void commit(List<WriterJob> pending, long startNs) {
    GroupCommitter.Group group = committer.begin();
    if (pending.getFirst() instanceof DeletionJob deletion) {
      deletion.plan().accept(group);
      commit(group);
      stalls.end(StallCause.DATABASE, startNs);
      deletion.committed().complete(group.overlay());
      return;
    }
    List<WriterJob.Write> awaited = receipts.dropExpired(batches(pending));
    if (awaited.isEmpty()) {
      return;
    }
    PreparedGroup prepared =
        committer.evaluate(group, awaited, time.nowMs(), jobs.limits().groupBytes());
    watchdog.deferRest(awaited, prepared);
    pending.clear();
    pending.addAll(prepared.group());
    if (prepared.changes()) {
      commit(group);
    } else {
      session.verifyOwnership();
    }
    stalls.end(StallCause.DATABASE, startNs);
    receipts.complete(prepared);
  }

  private void commit(GroupCommitter.Group group) {
    // Meanwhile, the watchdog answers the waiting callers and reports the outage.
    committer.commit(group, jobs::isClosed);
    onCommitted();
  }

  private static List<WriterJob.Write> batches(List<WriterJob> group) {
    return group.stream().map(WriterJob.Write.class::cast).toList();
  }

  private void heartbeatIfDue() {
    boolean due =
        health.isDown() || TimeSource.system().steadyMs() - lastCommitMs >= HEARTBEAT_INTERVAL_MS;
    if (!due || health.isStopped() || jobs.isClosed()) {
      return;
    }
    try {
      boolean _ =
          IgniteFailures.retry(
              Duration.ofMillis(POLL_MS),
              () -> {
                session.heartbeat();
                return true;
              });
      onCommitted();
    } catch (StorageException e) {
      reportFailure(e);
    }
  }

  private void onCommitted() {
    lastCommitMs = TimeSource.system().steadyMs();
    health.written(session.committed().counters());
  }

  private void reportFailure(StorageException failure) {
    session
        .foreign()
        .ifPresentOrElse(
            row -> committer.stop(row, health),
            () -> health.down(String.valueOf(failure.getMessage()), failure.remedy()));
  }

  private void fail(List<WriterJob> group, StorageException reason) {
    if (group.getFirst() instanceof DeletionJob deletion) {
      deletion.fail(reason);
    } else {
      receipts.fail(batches(group), reason);
    }
  }
}
