package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.JobQueue;
import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.database.store.writing.StoreHealthTracker;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.ToldReaders;
import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.buckets.BucketSummary;
import io.escrowmq.storage.jdbc.buckets.BucketTables;
import io.escrowmq.storage.jdbc.buckets.JdbcBucket;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs retention: first drops whole buckets, then deletes individual messages, then their index
 * rows and the expired decisions. Buckets are examined on the caller's thread, so that the writer
 * only has to drop them. Thread-safe.
 */
public final class JdbcRetentionTask {

  private static final Logger LOG = LoggerFactory.getLogger(JdbcRetentionTask.class);

  private static final String BLOCKING_SESSION =
      "select a.pid, coalesce(a.usename, ''), a.application_name, coalesce(a.state, ''),"
          + " a.xact_start from pg_locks l join pg_stat_activity a on a.pid = l.pid where l.granted"
          + " and l.locktype = 'relation' and l.relation in ('mq_message'::regclass,"
          + " 'mq_message_key'::regclass, ?::regclass, ?::regclass,"
          + " (select reltoastrelid from pg_class where oid = ?::regclass))"
          + " and a.application_name <> 'escrowmq-writer'"
          + " order by a.xact_start fetch first 1 rows only";

  private final ReaderPool readerPool;
  private final JobQueue jobs;
  private final Tables tables;
  private final BucketRegistry bucketRegistry;
  private final RetentionDeleter retentionDeleter;
  private final StoreHealthTracker healthTracker;
  private final RetentionClock clock;
  private final ToldReaders queueReaders = new ToldReaders();
  private @Nullable BucketSummary counted;
  private @Nullable JdbcBucket lastWarnedBucket;

  public JdbcRetentionTask(
      ReaderPool readerPool,
      JobQueue jobs,
      Tables tables,
      RetentionDeleter retentionDeleter,
      StoreHealthTracker healthTracker,
      RetentionClock clock) {
    this.readerPool = readerPool;
    this.jobs = jobs;
    this.tables = tables;
    this.bucketRegistry = retentionDeleter.bucketRegistry();
    this.retentionDeleter = retentionDeleter;
    this.healthTracker = healthTracker;
    this.clock = clock;
    // Marks old decisions as expired right away, because decisions that expired before a restart
    // may still be in the database.
    RetentionDeleter.RetentionCutoffs _ = retentionDeleter.cutoffs(clock);
  }

  public RetentionClock clock() {
    return clock;
  }

  public ToldReaders queueReaders() {
    return queueReaders;
  }

  /** Deletes everything that has expired. Waits for a concurrent run to finish. */
  public synchronized void retain() {
    clock.persist();
    RetentionDeleter.RetentionCutoffs cutoffs = retentionDeleter.cutoffs(clock);
    // Delete trimmed messages first, so that they do not count against the size limit.
    for (int queueId : readerPool.read(TrimmedMessages::queues)) {
      runPages(retentionDeleter.trimmedMessages(queueId));
    }
    boolean more = true;
    while (more) {
      more = dropOldest(cutoffs);
    }
    more = true;
    while (more) {
      more = deleteMessagePage(cutoffs);
    }
    runPages(retentionDeleter::deleteKeys);
    runPages(session -> retentionDeleter.deleteDecisions(session, cutoffs));
    queueReaders.forgotten(retentionDeleter.takeDeletedRanges());
  }

  /**
   * Deletes one page of expired messages, and returns true if there may be more. Planning and
   * deleting are separate writer jobs, because the broker is asked in between which messages its
   * consumers still need, and may write to the store while it answers.
   */
  private boolean deleteMessagePage(RetentionDeleter.RetentionCutoffs cutoffs) {
    Map<Integer, Long> planned = new HashMap<>();
    MaintenanceJob.run(
        jobs,
        session -> {
          planned.putAll(retentionDeleter.planPage(session, cutoffs));
          return false;
        });
    if (planned.isEmpty()) {
      return false;
    }
    Map<Integer, Long> permitted = deletableBelow(planned);
    return MaintenanceJob.run(
            jobs, session -> retentionDeleter.deleteMessages(session, cutoffs, permitted))
        && permitted.equals(planned);
  }

  private Map<Integer, Long> deletableBelow(Map<Integer, Long> planned) {

    return retentionDeleter.limit(planned, ends -> queueReaders.deletableBelow(ends, tables));
  }

  /** Runs one job for each page, so that the writer can commit sends in between. */
  private void runPages(MaintenanceJob.Work page) {
    boolean more = true;
    while (more) {
      more = MaintenanceJob.run(jobs, page);
    }
  }

  /**
   * Drops the oldest bucket if it has expired. Returns true if the next bucket should be examined.
   */
  private boolean dropOldest(RetentionDeleter.RetentionCutoffs cutoffs) {
    StoreCounters counters = healthTracker.counters();
    Optional<JdbcBucket> oldest = bucketRegistry.oldestSealed(counters.lastPosition);
    if (oldest.isEmpty()
        || !bucketRegistry.changeable()
        || !isExpired(oldest.get(), counters, cutoffs)) {
      return false;
    }
    BucketSummary summary = count(oldest.get());
    if (!deletableBelow(summary.next()).equals(summary.next())) {
      return false;
    }
    stopAutovacuum(summary.bucket());
    AtomicReference<Optional<SQLException>> refusal = new AtomicReference<>(Optional.empty());
    MaintenanceJob.run(
        jobs,
        session -> {
          refusal.set(retentionDeleter.drop(session, summary));
          return false;
        });
    refusal.get().ifPresent(reason -> warnNotDropped(summary.bucket(), reason));
    return refusal.get().isEmpty();
  }

  private void stopAutovacuum(JdbcBucket bucket) {
    try {
      readerPool.read(handle -> {
        new BucketTables(handle).stopAutovacuum(bucket);
        return true;
      });
    } catch (StorageException.Unavailable e) {
      // No warning is needed here: dropping the bucket fails for the same reason, and logs one.
      LOG.debug("the autovacuum of {} was not stopped", bucket.messages(), e);
    }
  }

  private boolean isExpired(
      JdbcBucket bucket, StoreCounters counters, RetentionDeleter.RetentionCutoffs cutoffs) {
    RetentionPolicy policy = bucketRegistry.limits().policy();
    Optional<Long> newestMs =
        readerPool.read(handle ->
            handle
                .select(
                    "select store_ms from %s order by position desc fetch first 1 rows only"
                        .formatted(bucket.messages()))
                .mapTo(long.class)
                .findFirst());
    return newestMs.isEmpty()
        || newestMs.get() < cutoffs.messagesMs()
        || (counters.visibleBytes > policy.maxBytes()
            && counters.visibleBytes - count(bucket).bytes() >= policy.maxBytes());
  }

  private BucketSummary count(JdbcBucket bucket) {
    BucketSummary known = counted;
    long deletions = bucketRegistry.deletions();
    if (known == null || !known.bucket().equals(bucket) || known.deletions() != deletions) {
      known = BucketSummary.read(readerPool, bucket, deletions);
      counted = known;
    }
    return known;
  }

  /** Logs once per bucket why it cannot be dropped. */
  private void warnNotDropped(JdbcBucket bucket, SQLException reason) {
    if (bucket.equals(lastWarnedBucket)) {
      return;
    }
    lastWarnedBucket = bucket;
    if (SqlFailure.of(reason) != SqlFailure.RETRY) {
      LOG.warn(
          "table {} is past the retention but cannot be dropped: {}. Fix the cause; every"
              + " retention run retries the drop, and overdue messages are deleted one by one",
          bucket.messages(),
          SqlFailure.firstLine(reason));
      return;
    }
    String blocker =
        readerPool
            .read(handle ->
                handle
                    .select(BLOCKING_SESSION, bucket.messages(), bucket.keys(), bucket.messages())
                    .map((row, _) ->
                        "session %s of user %s (%s, %s, in a transaction since %s)"
                            .formatted(
                                row.getString(1),
                                row.getString(2),
                                row.getString(3),
                                row.getString(4),
                                row.getString(5)))
                    .findFirst())
            .orElse("a session that has ended meanwhile");
    LOG.warn(
        "table {} is past the retention but cannot be dropped while it is in use by {};"
            + " every retention run retries the drop. To end a session that stays in a"
            + " transaction: select pg_terminate_backend(pid)",
        bucket.messages(),
        blocker);
  }
}
