package io.escrowmq.storage.jdbc.buckets;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The existing buckets (partitions of the message table) of a store, oldest first; the last one may
 * still be unused. There are none if the database has no partitions. Modified by the writer thread
 * and read by any thread.
 */
public final class BucketRegistry {

  private static final Logger LOG = LoggerFactory.getLogger(BucketRegistry.class);

  private final BucketLimits limits;
  private final AtomicLong deletions = new AtomicLong();
  private volatile List<JdbcBucket> all = List.of();
  private volatile boolean changeable = true;

  public BucketRegistry(BucketLimits limits) {
    this.limits = limits;
  }

  public BucketLimits limits() {
    return limits;
  }

  /** Returns all buckets, oldest first. */
  public List<JdbcBucket> all() {
    return all;
  }

  /** Whether this server may create and drop buckets. */
  public boolean changeable() {
    return changeable;
  }

  public void publish(List<JdbcBucket> buckets, boolean mayChange) {
    if (!buckets.isEmpty() && !mayChange && changeable) {
      LOG.warn(
          "this server's database role may not create and drop tables, so expired messages"
              + " are deleted one by one. To let retention drop whole partitions, make the role"
              + " the owner of mq_message, mq_message_key and their partitions, and grant it"
              + " create on the schema");
    }
    changeable = mayChange;
    all = List.copyOf(buckets);
  }

  /**
   * Records that messages were, or may have been, deleted individually, which invalidates every
   * {@link BucketSummary} that was read before.
   */
  public void deleted() {
    deletions.incrementAndGet();
  }

  /** Returns a counter that changes whenever messages of any bucket are deleted individually. */
  public long deletions() {
    return deletions.get();
  }

  public Optional<JdbcBucket> of(long position) {
    return all.stream().filter(bucket -> bucket.contains(position)).findFirst();
  }

  /** Returns the oldest bucket if it receives no more messages. */
  public Optional<JdbcBucket> oldestSealed(long lastPosition) {
    return all.stream().findFirst().filter(bucket -> bucket.isSealed(lastPosition));
  }
}
