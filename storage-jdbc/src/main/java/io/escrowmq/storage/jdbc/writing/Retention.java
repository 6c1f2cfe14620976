package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.storage.jdbc.buckets.Bucket;
import io.escrowmq.storage.jdbc.buckets.BucketSummary;
import io.escrowmq.storage.jdbc.buckets.BucketTables;
import io.escrowmq.storage.jdbc.buckets.Buckets;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.database.StoreTakenOver;
import io.escrowmq.storage.jdbc.rows.Bulk;
import io.escrowmq.storage.jdbc.rows.Heads;
import io.escrowmq.storage.jdbc.rows.QueueHead;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jdbi.v3.core.statement.Query;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the oldest messages in the order in which they became visible, either by dropping their bucket or one page per transaction. Then deletes the index rows of deleted messages, and expired decisions. Runs on the writer thread, between groups.
 */
public final class Retention {

  private static final Logger LOG = LoggerFactory.getLogger(Retention.class);
  private static final int PAGE = 2_000;

  private final RetentionPolicy policy;
  private final Buckets buckets;
  private final Decisions decisions;
  private final Duration decisionRetention;
  private final Heads heads;

  // The progress so far. Scans start here, so that they skip deleted rows, which the database
  // cannot remove while an old snapshot is open.
  private long messagesGone = -1;
  private long keysGone = -1;
  private long decisionsGoneMs = Long.MIN_VALUE;
  private Map<QueueId, QueueBounds> forgotten = new HashMap<>();

  /**
   * The store times before which data has expired. Overdue messages are deleted without waiting for their bucket.
   */
  public record Old(long messagesMs, long overdueMs, long decisionsMs) {}

  /**
   * Creates a deleter that removes decisions after the given retention.
   */
  public Retention(OwnerCache cache, Duration decisionRetention) {
    this.policy = cache.buckets().limits().policy();
    this.buckets = cache.buckets();
    this.decisions = cache.decisions();
    this.decisionRetention = decisionRetention;
    this.heads = cache.heads();
  }

  /**
   * Returns the current cutoff times, and marks older decisions as expired.
   */
  Old old(RetentionClock clock) {
    Old old =
        new Old(
            clock.storedBefore(policy.maxAge()),
            clock.storedBefore(Duration.ofMillis(buckets.limits().overdueMs())),
            clock.storedBefore(decisionRetention));
    decisions.forgetBefore(old.decisionsMs());
    return old;
  }

  /**
   * Returns the offset ranges that were deleted since the last call. Must not be called while a step is running.
   */
  Map<QueueId, QueueBounds> takeForgotten() {
    Map<QueueId, QueueBounds> taken = forgotten;
    forgotten = new HashMap<>();
    return taken;
  }

  /**
   * The result of an attempt to drop a bucket.
   */
  public sealed interface Drop {
    /**
     * The bucket was dropped.
     */
    record Done() implements Drop {}

    /**
     * The bucket's summary is out of date.
     */
    record Stale() implements Drop {}

    /**
     * The database refused to drop the bucket, because a session uses it or an object depends on it.
     */
    record Refused(SQLException reason) implements Drop {}
  }

  /**
   * Drops the oldest bucket with all its contents.
   */
  public Drop drop(WriterSession session, BucketSummary summary) throws SQLException {
    Bucket bucket = summary.bucket();
    List<Bucket> all = buckets.all();
    if (summary.deletions() != buckets.deletions()
        || all.isEmpty()
        || !all.getFirst().equals(bucket)) {
      session.rollback();
      return new Drop.Stale();
    }
    Counters counters = session.counters().copy();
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
      return new Drop.Refused(SqlFailure.unwrap(e));
    }
    session.commit(counters);
    buckets.publish(all.subList(1, all.size()), true);
    publish(raised);
    messagesGone = Math.max(messagesGone, bucket.end() - 1);
    keysGone = Math.max(keysGone, bucket.end());
    LOG.info("dropped {} with {} messages", bucket.messages(), summary.messages());
    return new Drop.Done();
  }

  /**
   * Deletes one page of messages. Returns true if there may be more.
   */
  public boolean messages(WriterSession session, Old old) throws SQLException {
    Counters counters = session.counters().copy();
    Map<Integer, Long> minimums = new HashMap<>();
    long cut = oldest(session, old, counters, minimums);
    if (minimums.isEmpty()) {
      session.rollback();
      return false;
    }
    session
        .handle()
        .execute("delete from mq_message where position > ? and position <= ?", messagesGone, cut);
    Map<QueueId, QueueHead> raised = raise(session, minimums);
    session.write(counters);
    session.commit(counters);
    buckets.deleted();
    publish(raised);
    messagesGone = cut;
    return true;
  }

  /**
   * Deletes orphaned index rows and expired decisions. This is always the last step.
   */
  public boolean leftovers(WriterSession session, Old old) throws SQLException {
    Handle handle = session.handle();
    // The position of the oldest message or, if there is none, the position after the newest.
    long oldest =
        handle
            .select(
                "select coalesce(min(position), ?) from mq_message where position > ?",
                session.counters().lastPosition + 1,
                messagesGone)
            .mapTo(long.class)
            .one();
    handle.execute(
        "delete from mq_message_key where position >= ? and position < ?", keysGone, oldest);
    handle.execute(
        "delete from mq_decision where decided_ms >= ? and decided_ms < ?",
        decisionsGoneMs,
        old.decisionsMs());
    Counters counters = session.counters().copy();
    session.write(counters);
    session.commit(counters);
    keysGone = oldest;
    decisionsGoneMs = old.decisionsMs();
    return false;
  }

  private long oldest(
      WriterSession session, Old old, Counters counters, Map<Integer, Long> minimums) {
    // Messages in a bucket that will be dropped as a whole are left alone, unless they are overdue.
    boolean whole =
        buckets.changeable() && buckets.oldestSealed(session.counters().lastPosition).isPresent();
    long oldMs = whole ? old.overdueMs() : old.messagesMs();
    long mostBytes = whole ? buckets.limits().overdueBytes() : policy.maxBytes();
    String select =
        "select queue_id, queue_offset, position, store_ms, size_bytes from mq_message"
            + " where position > ? order by position fetch first ? rows only";
    try (Query query = session.handle().select(select, messagesGone, PAGE)) {
      return query.scanResultSet((result, _) -> {
        ResultSet row = result.get();
        long cut = -1;
        while (row.next()
            && (row.getLong("store_ms") < oldMs || counters.visibleBytes > mostBytes)) {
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
      QueueId queue = heads.name(entry.getKey()).orElseThrow();
      QueueHead before = heads.find(queue);
      if (before != null && entry.getValue() > before.min()) {
        QueueHead after = new QueueHead(before.id(), entry.getValue(), before.next());
        raised.put(queue, after);
        rows.add(new @Nullable Object[] {after.min(), after.next(), after.id()});
      }
    }
    if (!rows.isEmpty()
        && session.dialect().execute(session.handle(), Bulk.TRIM_QUEUE, rows) != rows.size()) {
      throw new StoreTakenOver("the retention found other heads than its own");
    }
    return raised;
  }

  /**
   * Publishes the raised heads after the commit.
   */
  private void publish(Map<QueueId, QueueHead> raised) {
    raised.forEach((queue, after) -> {
      QueueHead before = Objects.requireNonNull(heads.find(queue));
      forgotten.merge(
          queue,
          new QueueBounds(before.min(), after.min()),
          (first, next) -> new QueueBounds(first.min(), next.max()));
    });
    heads.publish(raised);
  }
}
