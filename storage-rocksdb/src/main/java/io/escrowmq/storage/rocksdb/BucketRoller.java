package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BatchBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Selects the bucket for new messages, and starts a new bucket when the current one reaches its
 * size or age limit. Confined to the committer.
 */
final class BucketRoller {

  private final RocksDbDatabase database;
  private final RocksDbCounters state;
  private final RocksDbOptions options;
  private final Set<MessageBucket> changed = new LinkedHashSet<>();
  private final List<MessageBucket> finished = new ArrayList<>();
  private @Nullable MessageBucket active;

  /** The messages added to the active bucket since its statistics were updated. */
  private long newMessages;

  private long newBytes;
  private long newestMs;

  BucketRoller(RocksDbDatabase database, RocksDbCounters state, RocksDbOptions options) {
    this.database = database;
    this.state = state;
    this.options = options;
    List<MessageBucket> existing = database.buckets();
    this.active = existing.isEmpty() ? null : existing.getLast();
  }

  /**
   * Returns the bucket for a message with this store time, starting a new one if the last is full
   * or old.
   */
  MessageBucket current(long storeTimeMs) throws RocksDBException {
    MessageBucket bucket = active;
    if (bucket != null && !isFinished(bucket.stats(), storeTimeMs)) {
      return bucket;
    }
    if (bucket != null) {
      update(bucket);
      finished.add(bucket);
    }
    MessageBucket.Stats none = new MessageBucket.Stats(storeTimeMs, storeTimeMs, 0, 0);
    MessageBucket created = database.createBucket(state.nextBucket(), none);
    active = created;
    return created;
  }

  /** Counts a message that was added to the current bucket. */
  void count(long storeTimeMs, int messageBytes) {
    newMessages++;
    newBytes += messageBytes;
    newestMs = storeTimeMs;
  }

  /** Returns whether new messages go into this bucket. */
  boolean isActive(MessageBucket bucket) {
    return bucket == active;
  }

  /** Stops using a bucket that is about to be dropped. */
  void retire(MessageBucket bucket) {
    if (bucket == active) {
      active = null;
    }
    changed.remove(bucket);
    finished.remove(bucket);
  }

  /** Adds the statistics rows of the changed buckets to the pending RocksDB write. */
  void stage(BatchBuffer out) {
    if (active != null) {
      update(active);
    }
    for (MessageBucket bucket : changed) {
      out.put(
          database.number(StoreFamily.STORE),
          RocksDbKeys.bucket(bucket.ordinal()),
          bucket.stats().encode());
    }
    changed.clear();
  }

  /** Starts flushing the buckets that receive no more messages. Called after each group commit. */
  void flushFinished() throws RocksDBException {
    for (MessageBucket bucket : finished) {
      database.startFlush(bucket);
    }
    finished.clear();
  }

  private void update(MessageBucket bucket) {
    if (newMessages > 0) {
      bucket.stats(bucket.stats().with(newestMs, newMessages, newBytes));
      changed.add(bucket);
      newMessages = 0;
      newBytes = 0;
    }
  }

  private boolean isFinished(MessageBucket.Stats stats, long storeTimeMs) {
    return stats.bytes() + newBytes >= options.bucketBytes()
        || storeTimeMs - stats.firstMs() >= options.bucketMs();
  }
}
