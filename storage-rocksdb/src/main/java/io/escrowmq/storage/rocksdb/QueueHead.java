package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.QueueBounds;
import java.nio.ByteBuffer;

/**
 * The stored state of a queue.
 *
 * @param uid the number that identifies the queue in keys
 * @param min the first readable offset
 * @param max the next offset
 * @param run the current run, see {@link MessagePositions}
 * @param runStart the first offset of that run
 * @param bucket the bucket of the newest message, or {@link #NO_BUCKET}
 * @param bucketStart the queue's first offset in that bucket
 */
record QueueHead(
    int uid, long min, long max, int run, long runStart, long bucket, long bucketStart) {

  /** The queue has no message in any bucket. */
  static final long NO_BUCKET = -1;

  private static final int BYTES = 2 * Integer.BYTES + 5 * Long.BYTES;

  QueueBounds bounds() {
    return new QueueBounds(min, max);
  }

  QueueHead withMin(long newMin) {
    return new QueueHead(uid, newMin, max, run, runStart, bucket, bucketStart);
  }

  QueueHead withMax(long newMax) {
    return new QueueHead(uid, min, newMax, run, runStart, bucket, bucketStart);
  }

  /**
   * Returns a copy in which the next message starts a new range of positions; see {@link
   * MessagePositions}.
   */
  QueueHead inRun(int newRun) {
    return new QueueHead(uid, min, max, newRun, max, bucket, bucketStart);
  }

  /** Returns a copy in which the next message goes into the given bucket. */
  QueueHead in(long newBucket) {
    return new QueueHead(uid, min, max, run, runStart, newBucket, max);
  }

  byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .putInt(uid)
        .putLong(min)
        .putLong(max)
        .putInt(run)
        .putLong(runStart)
        .putLong(bucket)
        .putLong(bucketStart)
        .array();
  }

  static QueueHead decode(byte[] value) {
    ByteBuffer row = ByteBuffer.wrap(value);
    return new QueueHead(
        row.getInt(),
        row.getLong(),
        row.getLong(),
        row.getInt(),
        row.getLong(),
        row.getLong(),
        row.getLong());
  }
}
