package io.escrowmq.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HardLinks;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.ToldReaders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops the oldest buckets, which are column families with the messages of one time range. First
 * the minimum offsets of the queues are raised past the bucket. Then the bucket's metadata row is
 * deleted, which is the commit point: a restart drops any bucket without that row. Holds and their
 * messages are stored outside the buckets. One run at a time.
 */
final class BucketRetention {

  private static final Logger LOG = LoggerFactory.getLogger(BucketRetention.class);
  private static final int DECISIONS_PER_STEP = 1000;
  private static final int QUEUES_PER_STEP = 1000;

  private final RocksDbDatabase database;
  private final GroupCommitter committer;
  private final MutationApplier mutationApplier;
  private final RocksDbClock rocksDbClock;
  private final RetentionClock clock;
  private final ToldReaders readers = new ToldReaders();
  private final RocksDbDiskPressure pressure;
  private final Limits limits;
  private boolean blockedByConsumers;

  record Limits(RetentionPolicy policy, Duration decisions) {}

  private record BucketQueue(int uid, QueueId queue, long firstOffset) {}

  BucketRetention(
      RocksDbDatabase database,
      GroupCommitter committer,
      MutationApplier mutationApplier,
      RetentionClock clock,
      RocksDbDiskPressure pressure,
      Limits limits) {
    this.database = database;
    this.committer = committer;
    this.mutationApplier = mutationApplier;
    this.rocksDbClock = mutationApplier.clock();
    this.clock = clock;
    this.pressure = pressure;
    this.limits = limits;
    // Marks old decisions as expired right away, so that a decision that expired before a restart
    // counts as unknown and can be restored from another store.
    rocksDbClock.expireBefore(clock.storedBefore(limits.decisions()));
  }

  RetentionClock clock() {
    return clock;
  }

  ToldReaders readers() {
    return readers;
  }

  synchronized void run() {
    clock.persist();
    long decisionCutoffMs = clock.storedBefore(limits.decisions());
    rocksDbClock.expireBefore(decisionCutoffMs);
    Optional<Bytes> next = Optional.of(Bytes.EMPTY);
    while (next.isPresent()) {
      Bytes from = next.get();
      next = committer.call(() -> deleteDecisions(decisionCutoffMs, from));
    }
    List<MessageBucket> buckets = database.buckets();
    boolean diskPressure =
        pressure.isHigh() && !buckets.isEmpty() && mayDropEarly(buckets.getFirst());
    long oldMs = clock.storedBefore(limits.policy().maxAge());
    for (MessageBucket bucket : buckets) {
      if (!mayDrop(bucket, oldMs, diskPressure) || !drop(bucket, oldMs)) {
        return;
      }
      diskPressure = false;
    }
  }

  /**
   * Returns whether a nearly full disk justifies dropping the oldest bucket before it has expired.
   * That requires that all its messages have been consumed, and that dropping it frees space.
   */
  private boolean mayDropEarly(MessageBucket oldest) {
    Map<QueueId, Long> next = new HashMap<>();
    messagesIn(oldest).forEach((queue, messages) -> next.put(queue, messages.max()));
    boolean unread = !readers.haveRead(next);
    if (unread && !blockedByConsumers) {
      LOG.warn(
          "the disk is nearly full, and the oldest messages are kept because not all"
              + " consumers have read them: free disk space, or let their consumers catch up");
    }
    blockedByConsumers = unread;
    return !unread && freesSpace(oldest);
  }

  /** Returns the readable offset ranges in the oldest bucket, by queue. */
  private Map<QueueId, QueueBounds> messagesIn(MessageBucket oldest) {
    QueueReader queues = new QueueReader(database);
    Map<QueueId, QueueBounds> messages = new HashMap<>();
    Optional<Bytes> cursor = Optional.of(Bytes.wrap(RocksDbKeys.queuesInBucket()));
    while (cursor.isPresent()) {
      List<BucketQueue> bucketQueues = members(oldest, cursor.get().toArray());
      for (BucketQueue bucketQueue : bucketQueues) {
        QueueBounds all = queues.head(bucketQueue.queue()).orElseThrow().bounds();
        long end =
            Math.min(all.max(), queues.endInBucket(bucketQueue.uid(), bucketQueue.firstOffset()));
        if (end > all.min()) {
          messages.put(bucketQueue.queue(), new QueueBounds(all.min(), end));
        }
      }
      cursor = after(bucketQueues);
    }
    return messages;
  }

  /**
   * Whether dropping the bucket frees disk space. Returns false if one of its files is hard-linked
   * into a backup.
   */
  private boolean freesSpace(MessageBucket oldest) {
    try {
      for (LiveFileMetaData file : database.withBucketLock(RocksDB::getLiveFilesMetaData)) {
        Path path = Path.of(file.path(), file.fileName());
        if (MessageBucket.ordinalOf(new String(file.columnFamilyName(), UTF_8)) == oldest.ordinal()
            && HardLinks.isShared(path)) {
          LOG.warn(
              "the disk is nearly full, and {} is hard-linked into a backup: delete old"
                  + " backups to free its space",
              path);
          return false;
        }
      }
      return true;
    } catch (RocksDBException e) {
      throw RocksDbFailures.reading("inspecting the files", e);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot inspect the database files", e);
    }
  }

  private Optional<Bytes> deleteDecisions(long beforeMs, Bytes from) throws RocksDBException {
    Optional<Bytes> next =
        mutationApplier.holdWriter().deleteDecisions(beforeMs, DECISIONS_PER_STEP, from);
    committer.commitTask(false);
    return next;
  }

  private boolean mayDrop(MessageBucket bucket, long oldMs, boolean diskPressure) {
    if (bucket.stats().lastMs() < oldMs) {
      return true;
    }
    boolean isLast = bucket.equals(database.buckets().getLast());
    return !isLast && (diskPressure || totalBytes() > limits.policy().maxBytes());
  }

  long totalBytes() {
    return database.buckets().stream().mapToLong(bucket -> bucket.stats().bytes()).sum();
  }

  /**
   * Drops the oldest bucket. Returns false, without dropping, if the bucket has meanwhile received
   * unexpired messages, or has a message that the registered {@code QueueReaders} still need.
   */
  private boolean drop(MessageBucket bucket, long oldMs) {
    if (!committer.call(() -> begin(bucket, oldMs))) {
      return false;
    }
    Map<QueueId, QueueBounds> expired = messagesIn(bucket);
    Map<QueueId, Long> planned = new HashMap<>();
    expired.forEach((queue, messages) -> planned.put(queue, messages.max()));
    if (!readers.deletableBelow(planned, database.tables()).equals(planned)) {
      return false;
    }
    Optional<Bytes> cursor = Optional.of(Bytes.wrap(RocksDbKeys.queuesInBucket()));
    while (cursor.isPresent()) {
      byte[] from = cursor.get().toArray();
      cursor = committer.call(() -> trimQueues(bucket, from));
    }
    committer.call(() -> finish(bucket));
    readers.forgotten(expired);
    LOG.info(
        "dropped bucket {}: {} messages, {} bytes",
        bucket.ordinal(),
        bucket.stats().messages(),
        bucket.stats().bytes());
    return true;
  }

  /**
   * Stops appending to the bucket. Returns false if the bucket has meanwhile received unexpired
   * messages.
   */
  private boolean begin(MessageBucket bucket, long oldMs) {
    if (mutationApplier.bucketRoller().isActive(bucket) && !mayDrop(bucket, oldMs, false)) {
      return false;
    }
    mutationApplier.bucketRoller().retire(bucket);
    return true;
  }

  /**
   * Raises the minimum offsets of up to {@code QUEUES_PER_STEP} queues past the bucket. Returns the
   * key at which to continue, or empty after the last queue.
   */
  private Optional<Bytes> trimQueues(MessageBucket bucket, byte[] from) throws RocksDBException {
    List<BucketQueue> bucketQueues = members(bucket, from);
    for (BucketQueue bucketQueue : bucketQueues) {
      mutationApplier
          .queueAppender()
          .leaveBucket(
              bucketQueue.queue(), bucketQueue.uid(), bucketQueue.firstOffset(), bucket.ordinal());
    }
    committer.commitTask(false);
    return after(bucketQueues);
  }

  private static Optional<Bytes> after(List<BucketQueue> bucketQueues) {
    return bucketQueues.size() < QUEUES_PER_STEP
        ? Optional.empty()
        : Optional.of(
            Bytes.wrap(RowKeys.after(RocksDbKeys.queueInBucket(bucketQueues.getLast().uid()))));
  }

  private List<BucketQueue> members(MessageBucket bucket, byte[] from) {
    List<BucketQueue> bucketQueues = new ArrayList<>();
    database.scan(
        bucket,
        from,
        (key, value) -> {
          if (!RowKeys.startsWith(key, RocksDbKeys.queuesInBucket())) {
            return false;
          }
          byte[] name = Arrays.copyOfRange(value, Long.BYTES, value.length);
          bucketQueues.add(
              new BucketQueue(
                  RocksDbKeys.uidOfQueueInBucket(key),
                  RocksDbKeys.queueOf(name),
                  ByteBuffer.wrap(value).getLong()));
          return bucketQueues.size() < QUEUES_PER_STEP;
        });
    return bucketQueues;
  }

  private boolean finish(MessageBucket bucket) throws RocksDBException {
    mutationApplier
        .out()
        .delete(database.number(StoreFamily.STORE), RocksDbKeys.bucket(bucket.ordinal()));
    committer.commitTask(true);
    database.dropBucket(bucket);
    return true;
  }
}
