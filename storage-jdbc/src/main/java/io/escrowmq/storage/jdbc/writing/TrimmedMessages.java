package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.writing.StoreCounters;
import java.util.List;
import java.util.Optional;
import org.jdbi.v3.core.Handle;

/**
 * Deletes the rows of messages below the minimum offset of their queue, in pages. No reader sees
 * these messages, so a trim of any size takes effect at once and retention deletes the rows later.
 */
final class TrimmedMessages {

  private static final String RANGE =
      " from mq_message where queue_id = ? and queue_offset >= ? and queue_offset < ?";
  private static final String FIRST =
      "select queue_offset from mq_message where queue_id = ? and queue_offset >= ?"
          + " and queue_offset < ? order by queue_offset fetch first 1 rows only";
  private static final String QUEUES =
      "select q.queue_id from mq_queue q where q.min_offset > 0 and q.min_offset > (select"
          + " m.queue_offset from mq_message m where m.queue_id = q.queue_id order by"
          + " m.queue_offset fetch first 1 rows only)";

  private TrimmedMessages() {}

  /**
   * The result of deleting one page.
   *
   * @param next the offset below which the queue has no rows any more
   */
  record Page(long rows, long next) {}

  /** Returns the ids of the queues that have rows below their minimum offset. */
  static List<Integer> queues(Handle handle) {
    return handle.select(QUEUES).mapTo(int.class).list();
  }

  /**
   * Deletes the oldest rows of a queue, and subtracts them from the counters. The newest row goes
   * last, because it determines the queue's next offset.
   *
   * @param from an offset below which the queue has no rows
   * @param min the queue's minimum offset
   */
  static Page deletePage(
      Handle handle, StoreCounters counters, int queueId, long from, long min, long maxRows) {
    Optional<Long> first = handle.select(FIRST, queueId, from, min).mapTo(long.class).findFirst();
    if (first.isEmpty()) {
      return new Page(0, min);
    }
    long to = Math.min(min, first.get() + maxRows);
    long bytes =
        handle
            .select("select coalesce(sum(size_bytes), 0)" + RANGE, queueId, first.get(), to)
            .mapTo(long.class)
            .one();
    int rows = handle.execute("delete" + RANGE, queueId, first.get(), to);
    counters.visibleMessages -= rows;
    counters.visibleBytes -= bytes;
    return new Page(rows, to);
  }
}
