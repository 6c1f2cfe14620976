package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.storage.jdbc.database.ReaderPool;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the messages that retention may delete, on pooled connections. Only retention deletes
 * messages, so the rows still exist when the writer gets them. Each scan starts after the rows that
 * were deleted earlier, which the database keeps while an old snapshot is open. Not thread-safe.
 */
final class RetentionScanner {
  private static final String OLDEST =
      """
      select queue_id, queue_offset, position, store_ms, size_bytes from mq_message /*! force index (mq_message_position) */
      where position >= ? and position <= ? order by position fetch first ? rows only\
      """;

  private static final String TRIMMED =
      """
      select queue_id, queue_offset, position, store_ms, size_bytes from mq_message /*! force index (primary) */
      where queue_id = ? and queue_offset >= ? and queue_offset < ?
      order by queue_offset fetch first ? rows only\
      """;

  /**
   * A queue's rows are deleted in order, so the row before its minimum offset is the last to go.
   */
  private static final String TRIMMED_QUEUES =
      """
      select q.queue_id, case when q.min_offset > 0 then (select m.queue_offset from mq_message m
        where m.queue_id = q.queue_id and m.queue_offset = q.min_offset - 1 fetch first 1 rows only) end
      from mq_queue q where q.queue_id > ? order by q.queue_id fetch first ? rows only\
      """;

  private static final int QUEUES_PER_QUERY = 100;

  /** The columns of a message that retention needs. */
  record Candidate(int queueId, long offset, long position, long storeMs, int sizeBytes) {}

  private record QueueState(int id, boolean hasTrimmedRows) {}

  private final ReaderPool readerPool;
  private final QueueHeadCache queueHeadCache;

  /** By queue id, an offset below which the queue has no rows. */
  private final Map<Integer, Long> oldestOffsets = new HashMap<>();

  private long oldestPosition;

  RetentionScanner(ReaderPool readerPool, QueueHeadCache queueHeadCache) {
    this.readerPool = readerPool;
    this.queueHeadCache = queueHeadCache;
  }

  /** Returns the oldest messages up to a committed position. */
  List<Candidate> oldest(long lastPosition, int limit) {
    List<Candidate> found = select(OLDEST, oldestPosition, lastPosition, limit);
    oldestPosition = found.isEmpty() ? lastPosition + 1 : found.getFirst().position();
    return found;
  }

  /** Returns a position below which no message is left. */
  long oldestPosition() {
    return oldestPosition;
  }

  /** Returns the ids of the queues that have rows below their minimum offset. */
  List<Integer> trimmedQueues() {
    List<Integer> trimmed = new ArrayList<>();
    List<QueueState> page = List.of();
    do {
      int after = page.isEmpty() ? 0 : page.getLast().id();
      page =
          readerPool.read(handle ->
              handle
                  .select(TRIMMED_QUEUES, after, QUEUES_PER_QUERY)
                  .map((row, _) -> new QueueState(row.getInt(1), row.getObject(2) != null))
                  .list());
      page.stream().filter(QueueState::hasTrimmedRows).forEach(queue -> trimmed.add(queue.id()));
    } while (page.size() == QUEUES_PER_QUERY);
    return trimmed;
  }

  /** Returns the oldest rows below the queue's minimum offset. */
  List<Candidate> trimmed(int queueId, int limit) {
    long min =
        queueHeadCache.name(queueId).map(queueHeadCache::bounds).orElse(QueueBounds.EMPTY).min();
    return select(TRIMMED, queueId, oldestOffsets.getOrDefault(queueId, 0L), min, limit);
  }

  /** Records that the messages, which were the oldest of their queues, have been deleted. */
  void deleted(List<Candidate> messages) {
    messages.forEach(message -> oldestOffsets.put(message.queueId(), message.offset() + 1));
  }

  private List<Candidate> select(String query, Object... values) {
    return readerPool.read(handle ->
        handle
            .select(query, values)
            .map((row, _) ->
                new Candidate(
                    row.getInt(1), row.getLong(2), row.getLong(3), row.getLong(4), row.getInt(5)))
            .list());
  }
}
