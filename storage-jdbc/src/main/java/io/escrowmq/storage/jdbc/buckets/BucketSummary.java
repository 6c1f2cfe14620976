package io.escrowmq.storage.jdbc.buckets;

import io.escrowmq.storage.jdbc.database.ReaderPool;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;

/**
 * The contents of a bucket that receives no more messages, counted before retention drops the
 * bucket.
 *
 * @param deletions the value of {@link BucketRegistry#deletions} when the messages were counted
 * @param messages the number of messages
 * @param bytes the total size of the messages
 * @param newestMs the store time of the newest message; -1 if there is none
 * @param next for each queue id, the offset after the queue's last message in this bucket
 */
public record BucketSummary(
    JdbcBucket bucket,
    long deletions,
    long messages,
    long bytes,
    long newestMs,
    Map<Integer, Long> next) {

  private static final long PAGE = 100_000;

  /**
   * Summarizes a bucket with one query per 100,000 positions, so that no statement runs for long.
   */
  public static BucketSummary read(ReaderPool readerPool, JdbcBucket bucket, long deletions) {
    Sums sums = new Sums();
    long[] ends =
        readerPool.read(handle ->
            handle
                .select(
                    ("select coalesce((select position from %1$s order by position limit 1), 0),"
                            + " coalesce((select position from %1$s order by position desc limit 1), -1)")
                        .formatted(bucket.messages()))
                .map((row, _) -> new long[] {row.getLong(1), row.getLong(2)})
                .one());
    String select =
        ("select queue_id, max(queue_offset) + 1, count(*), sum(size_bytes), max(store_ms)"
                + " from %s where position between ? and ? group by queue_id")
            .formatted(bucket.messages());
    for (long from = ends[0]; from <= ends[1]; from += PAGE) {
      long first = from;
      long last = Math.min(from + PAGE - 1, ends[1]);
      readerPool.read(handle ->
          handle.select(select, first, last).reduceResultSet(sums, (sum, row, _) -> sum.add(row)));
    }
    return new BucketSummary(
        bucket, deletions, sums.messages, sums.bytes, sums.newestMs, Map.copyOf(sums.next));
  }

  private static final class Sums {
    private final Map<Integer, Long> next = new HashMap<>();
    private long messages;
    private long bytes;
    private long newestMs = -1;

    private Sums add(ResultSet row) throws SQLException {
      next.merge(row.getInt(1), row.getLong(2), Math::max);
      messages += row.getLong(3);
      bytes += row.getLong(4);
      newestMs = Math.max(newestMs, row.getLong(5));
      return this;
    }
  }
}
