package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.buckets.BucketSummary;
import io.escrowmq.storage.jdbc.buckets.BucketTables;
import io.escrowmq.storage.jdbc.buckets.JdbcBucket;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.database.StoreTakenOverException;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToLongFunction;
import java.util.function.UnaryOperator;
import org.jdbi.v3.core.JdbiException;
import org.jdbi.v3.core.statement.Query;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the oldest messages in the order in which they became visible, either by dropping their
 * bucket or one page per transaction. Then deletes the index rows of deleted messages, and expired
 * decisions, also in pages. Runs on the writer thread, between groups.
 */
public final class RetentionDeleter {

  private static final Logger LOG = LoggerFactory.getLogger(RetentionDeleter.class);

  /** The maximum number of rows that one transaction deletes from a table. */
  static final int PAGE = 2_000;

  private final RetentionPolicy policy;
  private final BucketRegistry bucketRegistry;
  private final StoredDecisions decisions;
  private final Duration decisionRetention;
  private final QueueHeadCache queueHeadCache;

  // The position up to which all messages have been deleted. Scans start after it, so that they
  // skip deleted rows, which the database cannot remove while an old snapshot is open.
  private long deletedUpToPosition = -1;
  private final PagedRangeDeleter keys =
      new PagedRangeDeleter("mq_message_key", "key_hash, position", "position");
  private final PagedRangeDeleter expiredDecisions =
      new PagedRangeDeleter("mq_decision", "hold_id", "decided_ms");
  private Map<QueueId, QueueBounds> deletedRanges = new HashMap<>();

  /**
   * The store times before which data has expired. Messages from before {@code overdueMs} are
   * deleted row by row, without waiting until their whole bucket can be dropped.
   */
  public record RetentionCutoffs(long messagesMs, long overdueMs, long decisionsMs) {}

  /** Creates a deleter that removes decisions after the given retention. */
  public RetentionDeleter(OwnerCache cache, Duration decisionRetention) {
    this.policy = cache.bucketRegistry().limits().policy();
    this.bucketRegistry = cache.bucketRegistry();
    this.decisions = cache.decisions();
    this.decisionRetention = decisionRetention;
    this.queueHeadCache = cache.queueHeadCache();
  }

  BucketRegistry bucketRegistry() {
    return bucketRegistry;
  }

  /** Returns the current cutoff times, and marks older decisions as expired. */
  RetentionCutoffs cutoffs(RetentionClock clock) {
    RetentionCutoffs cutoffs =
        new RetentionCutoffs(
            clock.storedBefore(policy.maxAge()),
            clock.storedBefore(Duration.ofMillis(bucketRegistry.limits().overdueMs())),
            clock.storedBefore(decisionRetention));
    decisions.expireBefore(cutoffs.decisionsMs());
    return cutoffs;
  }

  /**
   * Returns the offset ranges that were deleted since the last call. Must not be called while the
   * writer thread runs a retention job.
   */
  Map<QueueId, QueueBounds> takeDeletedRanges() {
    Map<QueueId, QueueBounds> taken = deletedRanges;
    deletedRanges = new HashMap<>();
    return taken;
  }

  /**
   * Drops the oldest bucket with all its contents, unless its summary is out of date.
   *
   * @return the database's error if it refused the drop, because a session uses the bucket or an
   *     object depends on the bucket
   */
  Optional<SQLException> drop(WriterSession session, BucketSummary summary) throws SQLException {
    JdbcBucket bucket = summary.bucket();
    List<JdbcBucket> all = bucketRegistry.all();
    if (summary.deletions() != bucketRegistry.deletions()
        || all.isEmpty()
        || !all.getFirst().equals(bucket)) {
      session.rollback();
      return Optional.empty();
    }
    StoreCounters counters = session.counters().copy();
    counters.visibleMessages -= summary.messages();
    counters.visibleBytes -= summary.bytes();
    Map<QueueId, QueueHead> raised = raise(session, summary.next());
    session.write(counters);
    try {
      new BucketTables(session.handle()).drop(bucket);
    } catch (JdbiException e) {
      if (SqlFailure.of(e) == SqlFailure.LOST) {
        throw e;
      }
      session.rollback();
      return Optional.of(SqlFailure.unwrap(e));
    }
    session.commit(counters);
    bucketRegistry.publish(all.subList(1, all.size()), true);
    publish(raised);
    deletedUpToPosition = Math.max(deletedUpToPosition, bucket.end() - 1);
    keys.skipTo(bucket.end());
    LOG.info("dropped {} with {} messages", bucket.messages(), summary.messages());
    return Optional.empty();
  }

  /** Returns, by queue id, the exclusive end offsets of the next page of expired messages. */
  Map<Integer, Long> planPage(WriterSession session, RetentionCutoffs cutoffs) throws SQLException {
    Map<Integer, Long> planned = new HashMap<>();
    long _ = oldest(session, cutoffs, session.counters().copy(), planned, _ -> Long.MAX_VALUE);
    session.rollback();
    return planned;
  }

  /**
   * Returns the end offsets below which messages may be deleted, by queue id. The {@code limit}
   * function may lower each planned offset, unless the plan covers only trimmed messages of that
   * queue. Thread-safe.
   */
  Map<Integer, Long> limit(Map<Integer, Long> planned, UnaryOperator<Map<QueueId, Long>> limit) {
    Map<QueueId, Long> readable = new HashMap<>();
    planned.forEach((id, end) -> readable.put(queueHeadCache.name(id).orElseThrow(), end));
    readable
        .entrySet()
        .removeIf(end -> end.getValue() <= queueHeadCache.bounds(end.getKey()).min());
    Map<QueueId, Long> limited = limit.apply(readable);
    Map<Integer, Long> permitted = new HashMap<>(planned);
    permitted.replaceAll(
        (id, end) -> limited.getOrDefault(queueHeadCache.name(id).orElseThrow(), end));
    return permitted;
  }

  /**
   * Deletes one page of messages below the permitted offsets, which are given by queue id. Returns
   * true if there may be more.
   */
  boolean deleteMessages(
      WriterSession session, RetentionCutoffs cutoffs, Map<Integer, Long> permitted)
      throws SQLException {
    StoreCounters counters = session.counters().copy();
    Map<Integer, Long> minimums = new HashMap<>();
    long cut = oldest(session, cutoffs, counters, minimums, id -> permitted.getOrDefault(id, 0L));
    if (minimums.isEmpty()) {
      session.rollback();
      return false;
    }
    session
        .handle()
        .execute(
            "delete from mq_message where position > ? and position <= ?",
            deletedUpToPosition,
            cut);
    Map<QueueId, QueueHead> raised = raise(session, minimums);
    session.write(counters);
    session.commit(counters);
    bucketRegistry.deleted();
    publish(raised);
    deletedUpToPosition = cut;
    return true;
  }

  /**
   * Returns a job that deletes one page of the rows that a trim has left in the queue, and reports
   * whether there are more.
   */
  MaintenanceJob.Work trimmedMessages(int queueId) {
    AtomicLong next = new AtomicLong();
    return session -> {
      long min =
          queueHeadCache.name(queueId).map(queueHeadCache::bounds).orElse(QueueBounds.EMPTY).min();
      StoreCounters counters = session.counters().copy();
      TrimmedMessages.Page page =
          TrimmedMessages.deletePage(session.handle(), counters, queueId, next.get(), min, PAGE);
      session.write(counters);
      session.commit(counters);
      bucketRegistry.deleted();
      next.set(page.next());
      return page.next() < min;
    };
  }

  /** Deletes one page of the index rows of deleted messages. Returns true if there may be more. */
  boolean deleteKeys(WriterSession session) throws SQLException {
    // The position of the oldest message or, if there is none, the position after the newest.
    long oldest =
        session
            .handle()
            .select(
                "select coalesce(min(position), ?) from mq_message where position > ?",
                session.counters().lastPosition + 1,
                deletedUpToPosition)
            .mapTo(long.class)
            .one();
    return keys.deletePage(session, oldest);
  }

  /** Deletes one page of expired decisions. Returns true if there may be more. */
  boolean deleteDecisions(WriterSession session, RetentionCutoffs cutoffs) throws SQLException {
    return expiredDecisions.deletePage(session, cutoffs.decisionsMs());
  }

  private long oldest(
      WriterSession session,
      RetentionCutoffs cutoffs,
      StoreCounters counters,
      Map<Integer, Long> minimums,
      IntToLongFunction deletableBelow) {
    // Messages in a bucket that will be dropped as a whole are left alone, unless they are overdue.
    boolean whole =
        bucketRegistry.changeable()
            && bucketRegistry.oldestSealed(session.counters().lastPosition).isPresent();
    long oldMs = whole ? cutoffs.overdueMs() : cutoffs.messagesMs();
    long maxBytes = whole ? bucketRegistry.limits().overdueBytes() : policy.maxBytes();
    String select =
        "select queue_id, queue_offset, position, store_ms, size_bytes from mq_message"
            + " where position > ? order by position fetch first ? rows only";
    try (Query query = session.handle().select(select, deletedUpToPosition, PAGE)) {
      return query.scanResultSet((result, _) -> {
        ResultSet row = result.get();
        long cut = -1;
        while (row.next()
            && row.getLong("queue_offset") < deletableBelow.applyAsLong(row.getInt("queue_id"))
            && (row.getLong("store_ms") < oldMs || counters.visibleBytes > maxBytes)) {
          cut = row.getLong("position");
          counters.visibleMessages--;
          counters.visibleBytes -= row.getInt("size_bytes");
          minimums.put(row.getInt("queue_id"), row.getLong("queue_offset") + 1);
        }
        return cut;
      });
    }
  }

  private Map<QueueId, QueueHead> raise(WriterSession session, Map<Integer, Long> minimums)
      throws SQLException {
    Map<QueueId, QueueHead> raised = new HashMap<>();
    List<@Nullable Object[]> rows = new ArrayList<>();
    for (Map.Entry<Integer, Long> entry : minimums.entrySet()) {
      QueueId queue = queueHeadCache.name(entry.getKey()).orElseThrow();
      QueueHead before = queueHeadCache.find(queue);
      if (before != null && entry.getValue() > before.min()) {
        QueueHead after = new QueueHead(before.id(), entry.getValue(), before.next());
        raised.put(queue, after);
        rows.add(new @Nullable Object[] {after.min(), after.next(), after.id()});
      }
    }
    if (!rows.isEmpty()
        && session.dialect().execute(session.handle(), BulkStatement.TRIM_QUEUE, rows)
            != rows.size()) {
      throw new StoreTakenOverException(
          "the stored queue heads differ from those that retention expected");
    }
    return raised;
  }

  /** Publishes the raised heads after the commit. */
  private void publish(Map<QueueId, QueueHead> raised) {
    raised.forEach((queue, after) -> {
      QueueHead before = Objects.requireNonNull(queueHeadCache.find(queue));
      deletedRanges.merge(
          queue,
          new QueueBounds(before.min(), after.min()),
          (first, next) -> new QueueBounds(first.min(), next.max()));
    });
    queueHeadCache.publish(raised);
  }
}
