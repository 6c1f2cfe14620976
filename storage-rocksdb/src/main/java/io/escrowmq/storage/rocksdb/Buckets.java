package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BatchBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Selects the bucket for new messages, and rolls to a new one when it is full or old. Confined to the committer.
 */
final class Buckets {

  private final Database database;
  private final StoreState state;
  private final RocksDbOptions options;
  private final Set<Bucket> changed = new LinkedHashSet<>();
  private final List<Bucket> finished = new ArrayList<>();
  private @Nullable Bucket active;

  /**
   * The messages added to the active bucket since its statistics were updated.
   */
  private long newMessages;

  private long newBytes;
  private long newestMs;

  Buckets(Database database, StoreState state, RocksDbOptions options) {
    this.database = database;
    this.state = state;
    this.options = options;
    List<Bucket> existing = database.buckets();
    this.active = existing.isEmpty() ? null : existing.getLast();
  }

  /**
   * Returns the bucket for a message with this store time, starting a new one if the last is full or old.
   */
  Bucket current(long storeTimeMs) throws RocksDBException {
    Bucket bucket = active;
    if (bucket != null && !isFinished(bucket.figures(), storeTimeMs)) {
      return bucket;
    }
    if (bucket != null) {
      update(bucket);
      finished.add(bucket);
    }
    Bucket.Figures none = new Bucket.Figures(storeTimeMs, storeTimeMs, 0, 0);
    Bucket created = database.createBucket(state.nextBucket(), none);
    active = created;
    return created;
  }

  /**
   * Counts a message that was added to the current bucket.
   */
  void count(long storeTimeMs, int messageBytes) {
    newMessages++;
    newBytes += messageBytes;
    newestMs = storeTimeMs;
  }

  /**
   * Returns whether new messages go into this bucket.
   */
  boolean isActive(Bucket bucket) {
    return bucket == active;
  }

  /**
   * Stops using a bucket that is about to be dropped.
   */
  void retire(Bucket bucket) {
    if (bucket == active) {
      active = null;
    }
    changed.remove(bucket);
    finished.remove(bucket);
  }

  /** Adds the changed rows to a group. */
  void stage(BatchBuffer out) {
    if (active != null) {
      update(active);
    }
    for (Bucket bucket : changed) {
      out.put(
          database.number(Family.STORE), Keys.bucket(bucket.ordinal()), bucket.figures().encode());
    }
    changed.clear();
  }

  /**
   * Starts flushing the finished buckets. Called after each group.
   */
  void flushFinished() throws RocksDBException {
    for (Bucket bucket : finished) {
      database.startFlush(bucket);
    }
    finished.clear();
  }

  private void update(Bucket bucket) {
    if (newMessages > 0) {
      bucket.figures(bucket.figures().with(newestMs, newMessages, newBytes));
      changed.add(bucket);
      newMessages = 0;
      newBytes = 0;
    }
  }

  private boolean isFinished(Bucket.Figures figures, long storeTimeMs) {
    return figures.bytes() + newBytes >= options.bucketBytes()
        || storeTimeMs - figures.firstMs() >= options.bucketMs();
  }
}
