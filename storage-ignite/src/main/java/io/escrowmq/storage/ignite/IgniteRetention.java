package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_DECISION;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE_KEY;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_POSITION;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_TRIM;

import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.GroupOverlay.Head;
import io.escrowmq.database.store.writing.JobQueue;
import io.escrowmq.database.store.writing.StoreHealthTracker;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.ToldReaders;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ignite.table.Tuple;

/**
 * Deletes trimmed messages, then expired messages in the order of their positions, then expired
 * decisions. Only this class deletes messages, so their rows are read outside the writer's thread.
 * Thread-safe.
 */
final class IgniteRetention {

  private static final int PAGE_ROWS = 500;
  private static final int PAGES_PER_PASS = 8;

  /** Limits the key rows of a deletion, because the properties can list thousands of keys. */
  private static final int MAX_PROPERTY_CHARS = 256 * 1024;

  private final StoreReader reader;
  private final StoreCaches caches;
  private final JobQueue jobs;
  private final StoreHealthTracker health;
  private final StorageSettings settings;
  private final RetentionClock clock;
  private final RedoLog redoLog;
  private final ToldReaders queueReaders = new ToldReaders();

  // Scans start here, because Ignite's indexes keep deleted rows until its low watermark passes.
  private long deletedUpToPosition;
  private long decisionsFromMs = Long.MIN_VALUE;

  IgniteRetention(
      StoreReader reader,
      StoreCaches caches,
      JobQueue jobs,
      StoreHealthTracker health,
      StorageSettings settings,
      RetentionClock clock,
      RedoLog redoLog) {
    this.redoLog = redoLog;
    this.reader = reader;
    this.caches = caches;
    this.jobs = jobs;
    this.health = health;
    this.settings = settings;
    this.clock = clock;
    caches.decisions().expireBefore(clock.storedBefore(settings.decisionRetention()));
  }

  RetentionClock clock() {
    return clock;
  }

  Registration register(QueueReaders readers) {
    return queueReaders.register(readers);
  }

  synchronized void retain() {
    boolean more = true;
    while (more) {
      more = runPass();
    }
    redoLog.sweep();
  }

  /**
   * Deletes a few pages of each table, so that a backlog of messages delays neither the other
   * tables nor the report of losses. Returns whether there may be more.
   */
  private boolean runPass() {
    clock.persist();
    caches.decisions().expireBefore(clock.storedBefore(settings.decisionRetention()));
    long expiredBeforeMs = clock.storedBefore(settings.retention().maxAge());
    Map<QueueId, QueueBounds> deleted = new HashMap<>();
    try {
      // Trimmed messages count towards the size limit until they are deleted.
      boolean more =
          repeat(() ->
              deleteTrimmed() == TrimProgress.MORE || deleteExpired(expiredBeforeMs, deleted));
      more |= repeat(this::deletePositionBlocks);
      more |= repeat(this::deleteDecisions);
      return more;
    } finally {
      queueReaders.forgotten(deleted);
    }
  }

  /** Deletes the pages of one pass, and returns whether there may be more. */
  private static boolean repeat(BooleanSupplier page) {
    boolean more = true;
    for (int pages = 0; more && pages < PAGES_PER_PASS; pages++) {
      more = page.getAsBoolean();
    }
    return more;
  }

  private enum TrimProgress {
    NO_TRIMS,
    FINISHED,
    MORE
  }

  /** A row of {@code mq_trim}, with the end of the offsets that the current page covers. */
  private record TrimRange(int queueId, long first, long pageEnd, long end) {

    boolean covers(Tuple message) {
      long offset = message.longValue("queue_offset");
      return message.intValue("queue_id") == queueId && first <= offset && offset < pageEnd;
    }
  }

  private TrimProgress deleteTrimmed() {
    List<Tuple> keys = new ArrayList<>();
    List<TrimRange> ranges = new ArrayList<>();
    Iterator<Tuple> stored =
        reader
            .query(
                MQ_TRIM,
                "select /*+ force_index(mq_trim_order) */ * from mq_trim where store = ? limit ?",
                PAGE_ROWS)
            .iterator();
    while (stored.hasNext() && keys.size() < PAGE_ROWS) {
      Tuple range = stored.next();
      int queueId = range.intValue("queue_id");
      long first = range.longValue("first_offset");
      long end = range.longValue("end_offset");
      long pageEnd = Math.min(end, first + PAGE_ROWS - keys.size());
      keys.addAll(IgniteLog.keys(reader, queueId, first, pageEnd));
      ranges.add(new TrimRange(queueId, first, pageEnd, end));
    }
    if (ranges.isEmpty()) {
      return TrimProgress.NO_TRIMS;
    }
    List<Tuple> found = reader.getAll(MQ_MESSAGE, keys);
    List<Tuple> rows = limitKeys(found);
    Optional<Tuple> firstKept = found.stream().skip(rows.size()).findFirst();
    var _ =
        commit(group -> {
          rows.forEach(row -> deleteMessage(group, row));
          advance(ranges, firstKept, group.changes());
        });
    return firstKept.isPresent() || keys.size() == PAGE_ROWS
        ? TrimProgress.MORE
        : TrimProgress.FINISHED;
  }

  /** Removes the deleted offsets from the ranges, so that no message is subtracted twice. */
  private static void advance(
      List<TrimRange> ranges, Optional<Tuple> firstKept, RowChanges changes) {
    for (TrimRange range : ranges) {
      long next =
          firstKept
              .filter(range::covers)
              .map(row -> row.longValue("queue_offset"))
              .orElse(range.pageEnd);
      if (next < range.end) {
        changes.upsert(MQ_TRIM, range.queueId, range.end).set("first_offset", next);
        return;
      }
      changes.delete(MQ_TRIM, range.queueId, range.end);
    }
  }

  /** Returns as many of the first messages as one group may delete. */
  private static List<Tuple> limitKeys(List<Tuple> messages) {
    int count = 0;
    for (int chars = 0; count < messages.size() && chars < MAX_PROPERTY_CHARS; count++) {
      chars += messages.get(count).stringValue("properties").length();
    }
    return messages.subList(0, count);
  }

  private boolean deleteExpired(long expiredBeforeMs, Map<QueueId, QueueBounds> deleted) {
    List<Tuple> page = firstMessages(PAGE_ROWS);
    List<Tuple> oldest = limitKeys(page);
    List<Tuple> invisible =
        oldest.stream()
            .filter(row ->
                row.longValue("queue_offset")
                    < caches.heads().bounds(caches.queueOf(reader, row)).min())
            .toList();
    if (!invisible.isEmpty()) {
      // Without a trim, these are deleted rows that a former owner's late request has restored.
      if (deleteTrimmed() == TrimProgress.NO_TRIMS) {
        var _ = commit(group -> invisible.forEach(row -> deleteRows(group.changes(), row)));
      }
      return true;
    }
    List<Tuple> expired = expired(oldest, expiredBeforeMs);
    Map<QueueId, Long> planned = new HashMap<>();
    expired.forEach(
        row -> planned.put(caches.queueOf(reader, row), row.longValue("queue_offset") + 1));
    Map<QueueId, Long> permitted =
        queueReaders.deletableBelow(planned, new IgniteTables(reader, false));
    List<Tuple> rows =
        expired.stream()
            .takeWhile(row ->
                row.longValue("queue_offset")
                    < permitted.getOrDefault(caches.queueOf(reader, row), Long.MAX_VALUE))
            .toList();
    if (rows.isEmpty()) {
      return false;
    }
    for (Head head :
        commit(group -> rows.forEach(row -> deleteMessage(group, row))).heads.values()) {
      deleted.merge(
          head.queue,
          new QueueBounds(head.minBefore(), head.min),
          (first, next) -> new QueueBounds(first.min(), next.max()));
    }
    deletedUpToPosition = rows.getLast().longValue("store_position");
    return rows.size() == oldest.size()
        && (oldest.size() < page.size() || page.size() == PAGE_ROWS);
  }

  /** Returns the messages that are too old, or that exceed the size limit. */
  private List<Tuple> expired(List<Tuple> page, long expiredBeforeMs) {
    long excessBytes =
        Math.max(0, health.counters().visibleBytes) - settings.retention().maxBytes();
    List<Tuple> expired = new ArrayList<>();
    for (Tuple row : page) {
      if (row.longValue("store_ms") >= expiredBeforeMs && excessBytes <= 0) {
        break;
      }
      excessBytes = Math.max(0, excessBytes) - row.intValue("size_bytes");
      expired.add(row);
    }
    return expired;
  }

  /** Omits the current group, whose rows can be incomplete. */
  private List<Tuple> firstMessages(int limit) {
    return reader.query(
        MQ_MESSAGE,
        "select /*+ force_index(mq_message_position) */ queue_id, queue_offset, store_position,"
            + " store_ms, size_bytes, unique_hash, properties, body_id from mq_message"
            + " where store = ? and store_position > ? and store_position <= ?"
            + " order by store, store_position limit ?",
        deletedUpToPosition,
        health.counters().lastPosition,
        limit);
  }

  private void deleteMessage(GroupCommitter.Group group, Tuple row) {
    Head head = group.overlay().head(caches.queueOf(reader, row));
    long offset = row.longValue("queue_offset");
    head.min = Math.max(head.min, offset + 1);
    group.overlay().counters.visibleMessages--;
    group.overlay().counters.visibleBytes -= row.intValue("size_bytes");
    deleteRows(group.changes(), row);
  }

  private void deleteRows(RowChanges changes, Tuple row) {
    changes.delete(MQ_MESSAGE, row.intValue("queue_id"), row.longValue("queue_offset"));
    MessageColumns.deleteBody(row, changes);
    for (Long hash : MessageColumns.hashes(row, caches.queueOf(reader, row))) {
      if (!hash.equals(row.value("unique_hash"))) {
        changes.delete(MQ_MESSAGE_KEY, hash, row.longValue("store_position"));
      }
    }
  }

  private boolean deletePositionBlocks() {
    long lastPosition = health.counters().lastPosition;
    long oldest =
        firstMessages(1).stream()
            .mapToLong(row -> row.longValue("store_position"))
            .findFirst()
            .orElse(lastPosition + 1);
    deletedUpToPosition = oldest - 1;
    List<Tuple> blocks =
        reader.query(
            MQ_POSITION,
            "select /*+ force_index(mq_position_order) */ block from mq_position"
                + " where store = ? and block < ? limit ?",
            oldest / PositionIndex.BLOCK_POSITIONS,
            PAGE_ROWS);
    if (!blocks.isEmpty()) {
      var _ =
          commit(group ->
              blocks.forEach(row -> group.changes().delete(MQ_POSITION, row.longValue(0))));
    }
    return blocks.size() == PAGE_ROWS;
  }

  private boolean deleteDecisions() {
    long beforeMs = caches.decisions().sinceMs();
    List<Tuple> rows =
        reader.query(
            MQ_DECISION,
            "select /*+ force_index(mq_decision_time) */ hold_id, decided_ms from mq_decision where"
                + " store = ? and decided_ms >= ? and decided_ms < ? order by store, decided_ms limit ?",
            decisionsFromMs,
            beforeMs,
            PAGE_ROWS);
    if (rows.isEmpty()) {
      return false;
    }
    List<Tuple> keys =
        rows.stream()
            .map(row -> MQ_DECISION.key(reader.store(), row.stringValue("hold_id")))
            .toList();
    // The writer reads the rows again, because an expired id may have been held and decided since.
    var _ =
        commit(group ->
            reader.getAll(MQ_DECISION, keys).stream()
                .filter(row -> row.longValue("decided_ms") < beforeMs)
                .forEach(row -> group.changes().delete(MQ_DECISION, row.stringValue("hold_id"))));
    decisionsFromMs = rows.getLast().longValue("decided_ms");
    return rows.size() == PAGE_ROWS;
  }

  private GroupOverlay commit(Consumer<GroupCommitter.Group> plan) {
    DeletionJob job = new DeletionJob(plan, new CompletableFuture<>());
    return jobs.run(job, job.committed());
  }
}
