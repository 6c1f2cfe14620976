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
import io.escrowmq.storage.jdbc.rows.ColumnType;
import io.escrowmq.storage.jdbc.writing.RetentionScanner.Candidate;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of retention that runs on the writer thread, between groups: detaches a bucket, or
 * deletes given messages. Searches for nothing, so the cost does not depend on the size of a table.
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

  private final long maxTransactionBytes;
  private Map<QueueId, QueueBounds> deletedRanges = new HashMap<>();

  /**
   * The store times before which data has expired. Messages from before {@code overdueMs} are
   * deleted row by row, without waiting until their whole bucket can be dropped.
   */
  public record RetentionCutoffs(long messagesMs, long overdueMs, long decisionsMs) {}

  /** Creates a deleter. Only a transaction with a single message exceeds the limit of bytes. */
  public RetentionDeleter(OwnerCache cache, Duration decisionRetention, long maxTransactionBytes) {
    this.maxTransactionBytes = maxTransactionBytes;
    this.policy = cache.bucketRegistry().limits().policy();
    this.bucketRegistry = cache.bucketRegistry();
    this.decisions = cache.decisions();
    this.decisionRetention = decisionRetention;
    this.queueHeadCache = cache.queueHeadCache();
  }

  QueueHeadCache queueHeadCache() {
    return queueHeadCache;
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
   * Detaches the oldest bucket with all its contents, unless its summary is out of date.
   *
   * @return the database's error if it refused, usually because a session uses the bucket
   */
  Optional<SQLException> detach(WriterSession session, BucketSummary summary) throws SQLException {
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
      new BucketTables(session.handle()).detach(bucket);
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

    LOG.info("dropped {} with {} messages", bucket.messages(), summary.messages());
    return Optional.empty();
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
   * Deletes the first messages of the list, which must be the oldest of their queues, and removes
   * them from the list. Commits further transactions only until the bytes that were appended while
   * the job waited are freed, so that retention keeps up with a full job queue.
   *
   * @param submittedBytes the size of all messages when the job was submitted
   */
  void deleteMessages(WriterSession session, List<Candidate> messages, long submittedBytes)
      throws SQLException {
    do {
      int count = 1;
      long bytes = messages.getFirst().sizeBytes();
      while (count < messages.size()
          && bytes + messages.get(count).sizeBytes() <= maxTransactionBytes) {
        bytes += messages.get(count++).sizeBytes();
      }
      List<Candidate> part = messages.subList(0, count);
      deleteInOneTransaction(session, part, bytes);
      part.clear();
    } while (!messages.isEmpty() && session.counters().visibleBytes >= submittedBytes);
  }

  private void deleteInOneTransaction(WriterSession session, List<Candidate> messages, long bytes)
      throws SQLException {
    StoreCounters counters = session.counters().copy();
    counters.visibleMessages -= messages.size();
    counters.visibleBytes -= bytes;
    session.write(counters);
    Long[] positions = messages.stream().map(Candidate::position).sorted().toArray(Long[]::new);
    // The range lets PostgreSQL skip the other partitions.
    var delete =
        session
            .handle()
            .createUpdate("delete from mq_message where position between ? and ? and <oneOf>")
            .bind(0, positions[0])
            .bind(1, positions[positions.length - 1]);
    int deleted =
        session.dialect().bindOneOf(delete, 2, "position", ColumnType.LONG, positions).execute();
    if (deleted != positions.length) {
      throw new StoreTakenOverException(
          "retention expected to delete " + positions.length + " messages and deleted " + deleted);
    }
    Map<QueueId, QueueHead> raised = raise(session, endOffsets(messages));
    session.commit(counters);
    bucketRegistry.deleted();
    publish(raised);
  }

  /** Returns, by queue id, the offset after the last of the messages. */
  static Map<Integer, Long> endOffsets(List<Candidate> messages) {
    Map<Integer, Long> ends = new HashMap<>();
    messages.forEach(message -> ends.put(message.queueId(), message.offset() + 1));
    return ends;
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
