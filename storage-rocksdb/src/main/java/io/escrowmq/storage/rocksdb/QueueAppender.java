package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BatchBuffer;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/** Assigns offsets and writes messages. Confined to the committer. */
final class QueueAppender {

  private static final int MAX_CACHED = 100_000;

  private final RocksDbDatabase database;
  private final RocksDbCounters state;
  private final BucketRoller bucketRoller;
  private final BatchBuffer out;

  /** The stored state of recently used queues, least recently used first. */
  private final LinkedHashMap<QueueId, Entry> cache = new LinkedHashMap<>(1024, 0.75f, true);

  private final List<Entry> changed = new ArrayList<>();
  private Map<QueueId, Long> grown = new HashMap<>();

  private static final class Entry {
    private final QueueId id;
    private final byte[] key;
    private @Nullable QueueHead head;
    private boolean isChanged;
    private boolean isGrown;

    private Entry(QueueId id, byte[] key, @Nullable QueueHead head) {
      this.id = id;
      this.key = key;
      this.head = head;
    }
  }

  QueueAppender(
      RocksDbDatabase database, RocksDbCounters state, BucketRoller bucketRoller, BatchBuffer out) {
    this.database = database;
    this.state = state;
    this.bucketRoller = bucketRoller;
    this.out = out;
  }

  Outcome append(QueueId id, ByteBuffer message, long[] hashes, long storeTimeMs)
      throws RocksDBException {
    Entry entry = entry(id);
    MessageBucket bucket = bucketRoller.current(storeTimeMs);
    QueueHead head = prepare(entry, bucket);
    long offset = head.max();
    long position = MessagePositions.of(head.run(), offset - head.runStart());
    int family = bucket.number();
    int size = message.remaining();
    ByteBuffer stored = out.put(family, RocksDbKeys.message(head.uid(), offset), message);
    Message.stamp(stored, offset, position, storeTimeMs);
    for (long hash : hashes) {
      out.mark(family, RocksDbKeys.index(hash, storeTimeMs, offset, head.uid()));
    }
    bucketRoller.count(storeTimeMs, size);
    change(entry, head.withMax(offset + 1));
    entry.isGrown = true;
    return Outcome.appended(offset, position);
  }

  /** Sets the first offset of a queue, unless the queue already has a message or a first offset. */
  Outcome begin(QueueId id, long firstOffset) {
    Entry entry = entry(id);
    if (entry.head != null) {
      return Outcome.NOT_APPLIED;
    }
    if (firstOffset > 0) {
      change(entry, newHead(firstOffset));
    }
    return Outcome.APPLIED;
  }

  /**
   * Raises a queue's minimum offset to {@code newMin}, but not above the queue's maximum offset;
   * never lowers the minimum.
   */
  void trim(QueueId id, long newMin) {
    Entry entry = entry(id);
    QueueHead head = entry.head;
    if (head == null) {
      return;
    }
    long min = Math.max(head.min(), Math.min(newMin, head.max()));
    if (min > head.min()) {
      change(entry, head.withMin(min));
    }
  }

  /** Raises a queue's minimum offset past a bucket that is about to be dropped. */
  void leaveBucket(QueueId id, int uid, long firstInBucket, long bucket) {
    trim(id, new QueueReader(database).endInBucket(uid, firstInBucket));
    Entry entry = entry(id);
    QueueHead head = entry.head;
    if (head != null && head.bucket() == bucket) {
      change(entry, head.in(QueueHead.NO_BUCKET));
    }
    out.delete(database.number(StoreFamily.SPANS), RocksDbKeys.span(uid, firstInBucket));
  }

  /** Adds the changed queue heads to the pending RocksDB write. */
  void stage() {
    for (Entry entry : changed) {
      QueueHead head = entry.head;
      if (head != null) {
        out.put(database.number(StoreFamily.QUEUES), entry.key, head.encode());
      }
      if (head != null && entry.isGrown) {
        grown.put(entry.id, head.max());
      }
      entry.isChanged = false;
      entry.isGrown = false;
    }
    changed.clear();
    trimCache();
  }

  /** Returns the queues that have new messages since the last call, with their new end offsets. */
  Map<QueueId, Long> takeGrown() {
    Map<QueueId, Long> taken = grown;
    grown = new HashMap<>();
    return taken;
  }

  /**
   * Returns the queue's head, ready for an append. If necessary, first records that the queue
   * continues in this bucket, and starts a new range of positions (see {@link MessagePositions}).
   */
  private QueueHead prepare(Entry entry, MessageBucket bucket) {
    QueueHead head = entry.head;
    if (head == null) {
      head = newHead(0);
    }
    boolean needsRun =
        head.run() == 0 || head.max() - head.runStart() >= MessagePositions.RUN_LENGTH;
    if (needsRun) {
      head = withRun(head);
    }
    return head.bucket() == bucket.ordinal() ? head : withBucket(entry, head, bucket);
  }

  private QueueHead newHead(long firstOffset) {
    return new QueueHead(state.nextUid(), firstOffset, firstOffset, 0, 0, QueueHead.NO_BUCKET, 0);
  }

  private QueueHead withRun(QueueHead head) {
    int run = state.nextRun();
    byte[] row =
        ByteBuffer.allocate(Integer.BYTES + Long.BYTES)
            .putInt(head.uid())
            .putLong(head.max())
            .array();
    out.put(database.number(StoreFamily.RUNS), RocksDbKeys.run(run), row);
    return head.inRun(run);
  }

  private QueueHead withBucket(Entry entry, QueueHead head, MessageBucket bucket) {
    byte[] ordinal = ByteBuffer.allocate(Long.BYTES).putLong(bucket.ordinal()).array();
    out.put(database.number(StoreFamily.SPANS), RocksDbKeys.span(head.uid(), head.max()), ordinal);
    byte[] member =
        ByteBuffer.allocate(Long.BYTES + entry.key.length)
            .putLong(head.max())
            .put(entry.key)
            .array();
    out.put(bucket.number(), RocksDbKeys.queueInBucket(head.uid()), member);
    return head.in(bucket.ordinal());
  }

  private void change(Entry entry, QueueHead head) {
    entry.head = head;
    if (!entry.isChanged) {
      entry.isChanged = true;
      changed.add(entry);
    }
  }

  private Entry entry(QueueId id) {
    Entry known = cache.get(id);
    if (known != null) {
      return known;
    }
    byte[] key = RocksDbKeys.queue(id);
    byte[] row = database.get(StoreFamily.QUEUES, key);
    Entry loaded = new Entry(id, key, row == null ? null : QueueHead.decode(row));
    cache.put(id, loaded);
    return loaded;
  }

  /**
   * Evicts the least recently used heads. Called only when no entry has unwritten changes, so any
   * entry may be evicted.
   */
  private void trimCache() {
    Iterator<QueueId> eldest = cache.keySet().iterator();
    while (cache.size() > MAX_CACHED) {
      eldest.next();
      eldest.remove();
    }
  }
}
