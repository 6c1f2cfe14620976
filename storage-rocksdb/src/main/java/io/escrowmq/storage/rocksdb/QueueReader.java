package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Looks up queues and the buckets of their messages. Thread-safe. */
record QueueReader(RocksDbDatabase database) {
  /** Returns the head of the queue, if the queue has ever had a message. */
  Optional<QueueHead> head(QueueId queue) {
    return Optional.ofNullable(database.get(StoreFamily.QUEUES, RocksDbKeys.queue(queue)))
        .map(QueueHead::decode);
  }

  /**
   * Returns the bucket that holds a readable offset of the queue; null if the bucket was dropped
   * meanwhile.
   */
  @Nullable MessageBucket bucketOf(QueueHead head, long offset) {
    return offset >= head.bucketStart()
        ? database.bucket(head.bucket())
        : bucketOf(head.uid(), offset);
  }

  /**
   * Returns the queue's first offset in the next bucket, given its first offset in this bucket;
   * {@code Long.MAX_VALUE} if no later bucket has messages of the queue.
   */
  long endInBucket(int uid, long firstInBucket) {
    long[] end = {Long.MAX_VALUE};
    database.scan(
        StoreFamily.SPANS,
        RowKeys.after(RocksDbKeys.span(uid, firstInBucket)),
        (key, value) -> {
          end[0] =
              RocksDbKeys.uidOfSpan(key) == uid
                  ? RocksDbKeys.firstOffsetOfSpan(key)
                  : Long.MAX_VALUE;
          return false;
        });
    return end[0];
  }

  @Nullable MessageBucket bucketOf(int uid, long offset) {
    Map.Entry<byte[], byte[]> span =
        database.floor(StoreFamily.SPANS, RocksDbKeys.span(uid, offset));
    if (span == null || RocksDbKeys.uidOfSpan(span.getKey()) != uid) {
      return null;
    }
    return database.bucket(ByteBuffer.wrap(span.getValue()).getLong());
  }
}
