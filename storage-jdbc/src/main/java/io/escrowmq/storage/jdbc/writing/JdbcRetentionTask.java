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
import io.escrowmq.storage.jdbc.writing.RetentionScanner.Candidate;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs retention: first drops whole buckets, then deletes individual messages, then their index
 * rows and the expired decisions. Every search runs on the caller's thread, and the writer gets
 * only the changes of queues and counters. Thread-safe.
 */
public final class JdbcRetentionTask {

  private static final Logger LOG = LoggerFactory.getLogger(JdbcRetentionTask.class);

  /** The state and the start are null for another role's session, such as that of a dump. */
  private static final String BLOCKING_SESSION =
      "select a.pid, coalesce(a.usename, ''), concat_ws(', ', a.application_name, a.state,"
          + " 'in a transaction since ' || a.xact_start)"
          + " from pg_locks l join pg_stat_activity a on a.pid = l.pid where l.granted"
          + " and l.locktype = 'relation' and l.relation in ('mq_message'::regclass,"
          + " 'mq_message_key'::regclass, ?::regclass, ?::regclass,"
          + " (select reltoastrelid from pg_class where oid = ?::regclass))"
          + " and a.application_name <> 'escrowmq-writer'"
          + " order by a.xact_start nulls first fetch first 1 rows only";

  private final ReaderPool readerPool;
  private final JobQueue jobs;
  private final Tables tables;
  private final BucketRegistry bucketRegistry;
  private final RetentionDeleter retentionDeleter;
  private final StoreHealthTracker healthTracker;
  private final RetentionClock clock;
  private final RetentionScanner scanner;
  private final ExpiredRowCleaner cleaner;
  private final ToldReaders queueReaders = new ToldReaders();
  private final Set<String> undroppedTables = new HashSet<>();
  private @Nullable BucketSummary counted;
  private @Nullable JdbcBucket lastWarnedBucket;

  public JdbcRetentionTask(
      ReaderPool readerPool,
      JobQueue jobs,
      Tables tables,
      RetentionDeleter retentionDeleter,
      StoreHealthTracker healthTracker,
      RetentionClock clock,
      ExpiredRowCleaner cleaner) {
    this.readerPool = readerPool;
    this.jobs = jobs;
    this.tables = tables;
    this.bucketRegistry = retentionDeleter.bucketRegistry();
    this.retentionDeleter = retentionDeleter;
    this.healthTracker = healthTracker;
    this.clock = clock;
    this.cleaner = cleaner;
    this.scanner = new RetentionScanner(readerPool, retentionDeleter.queueHeadCache());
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
    GroupLog.Newest owner = newestOwnCommit();
    // Delete trimmed messages first, so that they do not count against the size limit.
    deleteTrimmed();
    boolean more = true;
    while (more) {
      more = detachOldest(cutoffs);
      // Free each bucket's space at once: the next bucket may wait for an autovacuum, while sends
      // continue.
      dropDetached();
    }
    more = true;
    // The search comes first, because it also advances the scanner past the last deleted page.
    while (!expired(cutoffs, 1).isEmpty() && more) {
      more = deleteExpiredPage(cutoffs);
    }
    queueReaders.forgotten(retentionDeleter.takeDeletedRanges());
    cleaner.clean(owner, cutoffs.decisionsMs(), scanner.oldestPosition());
  }

  /** Fails unless the writer has a session, and so has resolved all earlier deletions. */
  private GroupLog.Newest newestOwnCommit() {
    CompletableFuture<GroupLog.Newest> newest = new CompletableFuture<>();
    MaintenanceJob.run(
        jobs,
        session -> {
          newest.complete(new GroupLog.Newest(session.epoch(), session.counters()));
          return false;
        });
    return newest.join();
  }

  /** Deletes the rows that trims have made unreadable. Several queues share a page. */
  private void deleteTrimmed() {
    List<Candidate> page = new ArrayList<>();
    for (int queueId : scanner.trimmedQueues()) {
      page.addAll(scanner.trimmed(queueId, RetentionDeleter.PAGE - page.size()));
      while (page.size() == RetentionDeleter.PAGE) {
        delete(page);
        page = new ArrayList<>(scanner.trimmed(queueId, RetentionDeleter.PAGE));
      }
    }
    delete(page);
  }

  /**
   * Deletes one page of expired messages, and returns true if the page was full. A shorter page
   * ends the run, which concurrent sends would otherwise prolong forever at the size limit.
   */
  private boolean deleteExpiredPage(RetentionDeleter.RetentionCutoffs cutoffs) {
    List<Candidate> expired = expired(cutoffs, RetentionDeleter.PAGE);
    Map<Integer, Long> permitted = deletableBelow(RetentionDeleter.endOffsets(expired));
    List<Candidate> page =
        expired.stream()
            .takeWhile(it -> it.offset() < permitted.getOrDefault(it.queueId(), 0L))
            .toList();
    delete(page);
    return page.size() == RetentionDeleter.PAGE;
  }

  /** Returns the oldest messages that are too old, or that exceed the size limit. */
  private List<Candidate> expired(RetentionDeleter.RetentionCutoffs cutoffs, int limit) {
    StoreCounters counters = healthTracker.counters();
    // Messages in a bucket that will be dropped as a whole are left alone, unless they are overdue.
    boolean whole =
        bucketRegistry.changeable()
            && bucketRegistry.oldestSealed(counters.lastPosition).isPresent();
    long oldMs = whole ? cutoffs.overdueMs() : cutoffs.messagesMs();
    long maxBytes =
        whole
            ? bucketRegistry.limits().overdueBytes()
            : bucketRegistry.limits().policy().maxBytes();
    long bytes = counters.visibleBytes;
    List<Candidate> expired = new ArrayList<>();
    for (Candidate message : scanner.oldest(counters.lastPosition, limit)) {
      if (message.storeMs() >= oldMs && bytes <= maxBytes) {
        break;
      }
      bytes -= message.sizeBytes();
      expired.add(message);
    }
    return expired;
  }

  private Map<Integer, Long> deletableBelow(Map<Integer, Long> planned) {

    return retentionDeleter.limit(planned, ends -> queueReaders.deletableBelow(ends, tables));
  }

  /** Uses several jobs for large messages, so that the writer can commit sends in between. */
  private void delete(List<Candidate> page) {
    List<Candidate> left = new ArrayList<>(page);
    while (!left.isEmpty()) {
      long submittedBytes = healthTracker.counters().visibleBytes;
      MaintenanceJob.run(
          jobs,
          session -> {
            retentionDeleter.deleteMessages(session, left, submittedBytes);
            return false;
          });
    }
    scanner.deleted(page);
  }

  /** Drops the tables of detached buckets, including those that a killed server has left. */
  private void dropDetached() {
    if (bucketRegistry.all().isEmpty() || !bucketRegistry.changeable()) {
      return;
    }
    for (String table : readerPool.read(handle -> new BucketTables(handle).detached())) {
      try {
        readerPool.write(handle -> {
          new BucketTables(handle).dropDetached(table);
          return true;
        });
        undroppedTables.remove(table);
      } catch (StorageException.Unavailable e) {
        if (undroppedTables.add(table)) {
          LOG.warn(
              "table {} is past the retention but cannot be dropped; every retention run retries the drop: {}",
              table,
              e.getMessage());
        }
      }
    }
  }

  /**
   * Detaches the oldest bucket if it has expired. Returns true if the next bucket should be
   * examined.
   */
  private boolean detachOldest(RetentionDeleter.RetentionCutoffs cutoffs) {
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
          refusal.set(retentionDeleter.detach(session, summary));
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
                        "session %s of user %s (%s)"
                            .formatted(row.getString(1), row.getString(2), row.getString(3)))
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
