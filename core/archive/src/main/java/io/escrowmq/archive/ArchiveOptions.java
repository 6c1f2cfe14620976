package io.escrowmq.archive;

import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * The configuration of an archive.
 *
 * @param url the bucket's address, for display
 * @param bucket opens a new client of the bucket, which the caller must close
 * @param maxAge the retention of a topic that has none of its own
 * @param maxWait the age at which a message is uploaded even if its object is not full
 * @param objectBytes the compressed size at which an object is full
 * @param maxBytesPerSecond the limit of the average upload rate; 0 for none
 * @param maxAgeConfirmed whether {@code maxAge} may be lower than at the previous start
 * @param uploadMemory shared by all stores that are opened with these options
 */
public record ArchiveOptions(
    String url,
    Supplier<Bucket> bucket,
    TopicSelector topics,
    Duration maxAge,
    Duration maxWait,
    ObjectLock.Mode lock,
    long objectBytes,
    long cacheBytes,
    long maxBytesPerSecond,
    boolean maxAgeConfirmed,
    UploadMemoryBudget uploadMemory) {

  /**
   * How long an expired object stays in the bucket, because recent backups of the store may still
   * refer to the object.
   */
  public static final Duration DELETION_DELAY = Duration.ofDays(7);

  /** Creates the options of one server, whose heap determines the memory for uploads. */
  public ArchiveOptions(
      String url,
      Supplier<Bucket> bucket,
      TopicSelector topics,
      Duration maxAge,
      Duration maxWait,
      ObjectLock.Mode lock,
      long objectBytes,
      long cacheBytes,
      long maxBytesPerSecond,
      boolean maxAgeConfirmed) {
    this(
        url,
        bucket,
        topics,
        maxAge,
        maxWait,
        lock,
        objectBytes,
        cacheBytes,
        maxBytesPerSecond,
        maxAgeConfirmed,
        UploadMemoryBudget.ofHeap());
  }
}
