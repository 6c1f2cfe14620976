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
 * Forgets the oldest messages in the order in which they became visible, by dropping their bucket
 * or a page per transaction, then index rows of messages that are gone and decisions past their
 * time. Runs on the writer thread, between groups.
 */
public final class Retention {

  private static final Logger LOG = LoggerFactory.getLogger(Retention.class);
  private static final int PAGE = 2_000;

  private final RetentionPolicy policy;
  private final Buckets buckets;
  private final Decisions decisions;
  private final Duration decisionRetention;
  private final Heads heads;

  // How far it came. Looks begin there, so that they do not walk over what was deleted and, while
  // somebody's old snapshot is open, cannot be cleared away.
  private long messagesGone = -1;
  private long keysGone = -1;
  private long decisionsGoneMs = Long.MIN_VALUE;
  private Map<QueueId, QueueBounds> forgotten = new HashMap<>();

  /** Store times before which something is old; overdue messages do not wait for their bucket. */
  public record Old(long messagesMs, long overdueMs, long decisionsMs) {}

  /** A decision is forgotten after its retention. */
  public Retention(OwnerCache cache, Duration decisionRetention) {
    this.policy = cache.buckets().limits().policy();
    this.buckets = cache.buckets();
    this.decisions = cache.decisions();
    this.decisionRetention = decisionRetention;
    this.heads = cache.heads();
  }

  /** What is old now. Decisions are forgotten with that. */
  Old old(RetentionClock clock) {
    Old old =
        new Old(
            clock.storedBefore(policy.maxAge()),
            clock.storedBefore(Duration.ofMillis(buckets.limits().overdueMs())),
            clock.storedBefore(decisionRetention));
    decisions.forgetBefore(old.decisionsMs());
    return old;
  }

  /** The messages that went since the last call. Not while a step is under way. */
  Map<QueueId, QueueBounds> takeForgotten() {
    Map<QueueId, QueueBounds> taken = forgotten;
    forgotten = new HashMap<>();
    return taken;
  }

  /** What became of a bucket that was to be dropped. */
  public sealed interface Drop {
    /** It is gone. */
    record Done() implements Drop {}

    /** What was counted does not hold any more. */
    record Stale() implements Drop {}

    /** The database did not let it go: somebody uses it, or something depends on it. */
    record Refused(SQLException reason) implements Drop {}
  }

  /** Drops the oldest bucket with all that is in it. */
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

  /** A page of messages; true if there may be more. */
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

  /** What refers to nothing any more; always the last step. */
  public boolean leftovers(WriterSession session, Old old) throws SQLException {
    Handle handle = session.handle();
    // The position of the oldest message; the one after the newest if there is none.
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
    // Messages of a bucket that goes whole are left to that, unless they are long overdue.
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

  /** After the commit. */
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
