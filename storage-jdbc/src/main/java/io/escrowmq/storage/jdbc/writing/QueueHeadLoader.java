package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.jdbc.buckets.BucketTables;
import io.escrowmq.storage.jdbc.buckets.JdbcBucket;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import io.escrowmq.storage.jdbc.rows.ColumnType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jdbi.v3.core.Handle;

/** Loads the heads of all queues from the database, for a server that takes over the store. */
public final class QueueHeadLoader {

  /**
   * Selects every queue with its next offset. The query avoids {@code max(queue_offset)}, for which
   * MariaDB scans every message.
   */
  private static final String ALL =
      "select q.queue_id, q.topic, q.queue_no, q.min_offset, coalesce((select"
          + " m.queue_offset + 1 from mq_message m where m.queue_id = q.queue_id and m.queue_offset >= q.min_offset order by"
          + " m.queue_offset desc fetch first 1 rows only), q.next_if_empty) as next_offset"
          + " from mq_queue q";

  private static final String QUEUES =
      "select queue_id, topic, queue_no, min_offset, next_if_empty as next_offset from mq_queue";

  private final Handle handle;
  private final Map<Integer, QueueId> names = new HashMap<>();
  private final Map<Integer, QueueHead> heads = new HashMap<>();

  private QueueHeadLoader(Handle handle) {
    this.handle = handle;
  }

  /** Loads the buckets and queues of a snapshot into its cache. */
  public static void publish(Handle handle, SqlDialect dialect, OwnerCache snapshot) {
    List<JdbcBucket> buckets =
        dialect.partitions() ? new BucketTables(handle).read() : List.<JdbcBucket>of();
    snapshot.bucketRegistry().publish(buckets, true);
    snapshot.queueHeadCache().publish(read(handle, buckets));
  }

  /** Reads all heads. A queue without readable messages has its next offset in its own row. */
  static Map<QueueId, QueueHead> read(Handle handle, List<JdbcBucket> buckets) {
    QueueHeadLoader ends = new QueueHeadLoader(handle);
    if (buckets.isEmpty()) {
      ends.queues(ALL);
    } else {
      ends.queues(QUEUES);
      ends.searchIn(buckets);
    }
    Map<QueueId, QueueHead> found = new HashMap<>();
    ends.heads.forEach((id, head) -> found.put(ends.names.get(id), head));
    return found;
  }

  private void queues(String select) {
    handle
        .select(select)
        .reduceResultSet(
            heads,
            (found, row, _) -> {
              int id = row.getInt("queue_id");
              names.put(id, new QueueId(row.getString("topic"), row.getInt("queue_no")));
              found.put(
                  id, new QueueHead(id, row.getLong("min_offset"), row.getLong("next_offset")));
              return found;
            });
  }

  /**
   * Searches the buckets from newest to oldest. The newest bucket with messages of a queue has its
   * last message, so most queues are found immediately.
   */
  private void searchIn(List<JdbcBucket> buckets) {
    List<Integer> queueIds = List.copyOf(heads.keySet());
    for (JdbcBucket bucket : buckets.reversed()) {
      if (queueIds.isEmpty()) {
        return;
      }
      queueIds = searchIn(bucket, queueIds);
    }
  }

  private List<Integer> searchIn(JdbcBucket bucket, List<Integer> queueIds) {
    // One index lookup per queue, which ends before the deleted rows.
    String select =
        ("select q.queue_id, (select m.queue_offset + 1 from %s m where m.queue_id = q.queue_id and m.queue_offset >= q.min_offset"
                + " order by m.queue_offset desc limit 1) from unnest(?, ?) as q(queue_id, min_offset)")
            .formatted(bucket.messages());
    Object[] minimums = queueIds.stream().map(heads::get).map(QueueHead::min).toArray();
    return handle
        .select(select, ColumnType.INT.array(queueIds.toArray()), ColumnType.LONG.array(minimums))
        .reduceResultSet(
            new ArrayList<>(),
            (missing, row, _) -> {
              int id = row.getInt(1);
              long next = row.getLong(2);
              if (row.wasNull()) {
                missing.add(id);
              } else {
                heads.computeIfPresent(id, (key, head) -> new QueueHead(key, head.min(), next));
              }
              return missing;
            });
  }
}
