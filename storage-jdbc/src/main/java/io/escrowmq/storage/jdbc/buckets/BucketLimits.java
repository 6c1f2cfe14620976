package io.escrowmq.storage.jdbc.buckets;

import io.escrowmq.spi.storage.RetentionPolicy;

/**
 * Determines the size of buckets (table partitions that retention drops as a whole): small enough
 * that retention does not keep much more than it should, and large enough that there are at most a
 * few dozen buckets.
 *
 * @param bucketBytes the configured total size of the messages in one bucket
 * @param policy the retention policy
 */
public record BucketLimits(long bucketBytes, RetentionPolicy policy) {

  private static final long MIN_BUCKET_BYTES = 1 << 20;
  private static final int PARTS = 8;
  private static final int MAX_FULL_BUCKETS = 24;

  /** Returns the target size of a bucket, in message bytes, for a store of the given size. */
  public long bytes(long visibleBytes) {
    long target = Math.max(bucketBytes, visibleBytes / MAX_FULL_BUCKETS);
    return Math.min(target, Math.max(MIN_BUCKET_BYTES, policy.maxBytes() / PARTS));
  }

  /** Returns the maximum time between the oldest and the newest message of a bucket. */
  public long spanMs() {
    return policy.maxAge().toMillis() / PARTS;
  }

  /**
   * Returns the age at which retention stops waiting to drop a whole bucket, and deletes the
   * messages row by row.
   */
  public long overdueMs() {
    return policy.maxAge().toMillis() + spanMs();
  }

  /**
   * Returns the store size at which retention stops waiting to drop a whole bucket, and deletes the
   * oldest messages row by row.
   */
  public long overdueBytes() {
    return policy.maxBytes() >= Long.MAX_VALUE / 2
        ? Long.MAX_VALUE
        : policy.maxBytes() + 2 * policy.maxBytes() / PARTS;
  }
}
