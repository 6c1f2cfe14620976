package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.StampedLock;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The view of all queues and their index. Queues that changed since the second-to-last checkpoint
 * are cached in memory. Only the sequencer loads other queues into the cache; a reader looks them
 * up in the database. Lookups are thread-safe; only the sequencer makes changes.
 */
public final class QueuesView {

  /** The estimated heap size of a cached queue, excluding its index entries. */
  private static final long QUEUE_BYTES = 400;

  /**
   * Once the cached queues exceed the heap size divided by this number, a checkpoint is requested,
   * which evicts them.
   */
  private static final int HEAP_DIVISOR = 8;

  /**
   * The maximum size of the checkpoint rows that are buffered at once; a hundred thousand queues
   * produce 200 MB.
   */
  private static final long MAX_CHECKPOINT_BATCH_BYTES = 4L << 20;

  /** The bounds of idle queues take at most the memory limit divided by this number. */
  private static final int IDLE_SHARE_DIVISOR = 4;

  private final ViewStore store;
  private final IndexBlockStore blocks;
  private final ConcurrentHashMap<QueueId, QueueState> byName = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<Long, QueueState> byUid = new ConcurrentHashMap<>();
  private final StampedLock publication = new StampedLock();

  /** The names of queues that have messages but no row in the database yet, in row order. */
  private final ConcurrentSkipListMap<Bytes, QueueId> unstoredNames = new ConcurrentSkipListMap<>();

  /**
   * The bounds of queues that are not cached, because monitoring reads them again and again. Such a
   * queue cannot change until {@link #cache} has removed its entry.
   */
  private final ConcurrentHashMap<QueueId, QueueBounds> idleBounds = new ConcurrentHashMap<>();

  private final long maxBytes;
  private long bytes;
  private List<QueueState> dirty = new ArrayList<>();
  private List<QueueState> touched = new ArrayList<>();

  QueuesView(ViewStore store) {
    this(store, Runtime.getRuntime().maxMemory() / HEAP_DIVISOR);
  }

  /**
   * Creates the view. If the cached queues exceed the given size, {@link #needsCheckpoint()}
   * requests a checkpoint.
   */
  QueuesView(ViewStore store, long maxBytes) {
    this.store = store;
    this.blocks = new IndexBlockStore(store);
    this.maxBytes = maxBytes;
  }

  /** Returns the current state of the queue for reading, if the queue has ever had a message. */
  public Optional<QueueState> find(QueueId id) {
    QueueState known = byName.get(id);
    return known != null ? Optional.of(known) : Optional.ofNullable(stored(id));
  }

  /** Returns the published bounds of the queue. */
  public QueueBounds bounds(QueueId id) {
    QueueState known = byName.get(id);
    if (known != null) {
      return known.bounds();
    }
    // The computation is atomic with the removal in cache(), so no outdated entry can remain.
    QueueBounds idle =
        idleBounds.size() < maxBytes / IDLE_SHARE_DIVISOR / QUEUE_BYTES
            ? idleBounds.computeIfAbsent(id, this::boundsIfIdle)
            : idleBounds.get(id);
    return idle != null ? idle : currentBounds(id);
  }

  private @Nullable QueueBounds boundsIfIdle(QueueId id) {
    return byName.containsKey(id) ? null : currentBounds(id);
  }

  private QueueBounds currentBounds(QueueId id) {
    return find(id).map(QueueState::bounds).orElse(QueueBounds.EMPTY);
  }

  /** Returns the queue for modification, if it has ever had a message. Sequencer only. */
  public Optional<QueueState> findForUpdate(QueueId id) {
    QueueState known = byName.get(id);
    if (known == null) {
      known = stored(id);
      if (known != null) {
        cache(known);
      }
    }
    return Optional.ofNullable(known);
  }

  public Optional<QueueState> find(long uid) {
    QueueState known = byUid.get(uid);
    if (known != null) {
      return Optional.of(known);
    }
    byte[] name = store.get(ViewFamily.QUEUES, ViewKeys.queueByUid(uid));
    return name == null ? Optional.empty() : find(ViewKeys.queueOf(name));
  }

  /** Returns the queue, creating it if needed. Sequencer only. */
  public QueueState findOrCreate(QueueId id, long uidIfNew) {
    Optional<QueueState> known = findForUpdate(id);
    if (known.isPresent()) {
      return known.get();
    }
    QueueState created = new QueueState(id, uidIfNew, QueueBounds.EMPTY, publication);
    cache(created);
    return created;
  }

  public Optional<IndexEntry> entry(QueueState queue, long offset) {
    IndexBlock block = block(queue, offset);
    return block == null ? Optional.empty() : Optional.of(block.get(offset));
  }

  /**
   * Returns one index entry for each log record, starting at {@code from} and ending before {@code
   * to} or at the end of the index block. A record batch has a single entry, for its first message
   * within that range.
   */
  public List<IndexEntry> entries(QueueState queue, long from, long to) {
    IndexBlock tail = queue.tailWith(from);
    IndexBlock block = tail != null ? tail : blocks.verified(queue, from);
    List<IndexEntry> entries = new ArrayList<>();
    if (block != null) {
      long end = Math.min(to, block.start() + IndexBlock.ENTRIES);
      for (long offset = from; offset < end; offset += entries.getLast().offsetsLeft()) {
        entries.add(block.get(offset));
      }
    }
    return entries;
  }

  /** Returns the first visible offset stored at or after the time. */
  public long offsetAt(QueueState queue, long timeMs) {
    return firstFrom(queue, timeMs, IndexBlock::storeTimeMs);
  }

  /**
   * Returns the first visible offset whose message has this log position or a later one; the
   * maximum offset if there is none.
   */
  long firstAtOrAfter(QueueState queue, long position) {
    return firstFrom(queue, position, (block, offset) -> block.get(offset).position());
  }

  /** Binary-searches by an attribute of the entries that increases with the offset. */
  private long firstFrom(
      QueueState queue, long wanted, ToLongBiFunction<IndexBlock, Long> numberAt) {
    QueueBounds bounds = queue.bounds();
    long low = bounds.min();
    long high = bounds.max();
    IndexBlock block = null;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (block == null || block.start() != IndexBlock.startOf(middle)) {
        block = block(queue, middle);
      }
      if (block == null || numberAt.applyAsLong(block, middle) < wanted) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  public int loaded() {
    return byName.size();
  }

  void stage(ViewEffect.Visible visible, ViewWriteBatch viewWriteBatch) {
    QueueState queue = visible.queue();
    long offset = visible.offset();
    if (offset != queue.stagedMax()) {
      throw new IllegalStateException(
          queue.id() + " expects offset " + queue.stagedMax() + ", got " + offset);
    }
    if (queue.stagedMax() == 0) {
      name(queue, viewWriteBatch);
    }
    touch(queue);
    long end = offset + Math.max(1, visible.batchEntries());
    while (queue.stagedMax() < end) {
      long position = visible.position() + queue.stagedMax() - offset;
      stageSpan(
          queue,
          end,
          new IndexEntry(visible.body(), position, visible.storeTimeMs(), visible.batchEntries()));
    }
  }

  /** Adds a record's offsets to the tail block, up to the end of the record or of the block. */
  private void stageSpan(QueueState queue, long recordEnd, IndexEntry first) {
    long offset = queue.stagedMax();
    IndexBlock before = tailOf(queue);
    IndexBlock block = before.roomFor(offset);
    long blockEnd = block.start() + IndexBlock.ENTRIES;
    long end = Math.min(recordEnd, blockEnd);
    block.add(offset, end, first);
    queue.stageMax(end);
    if (end == blockEnd) {
      blocks.stage(queue.uid(), block);
      block = IndexBlock.empty(end);
    }
    bytes += block.sizeBytes() - before.sizeBytes();
    queue.stageTail(block);
  }

  void stage(ViewEffect.QueueBegun begun, ViewWriteBatch viewWriteBatch) {
    QueueState queue = begun.queue();
    name(queue, viewWriteBatch);
    touch(queue);
    queue.stageBegin(begun.firstOffset());
  }

  void stage(ViewEffect.BodyMoved moved) {
    // Look the queue up again, because its cached state may have been evicted since the move was
    // decided.
    QueueState queue = findForUpdate(moved.queue().id()).orElse(moved.queue());
    touch(queue);
    IndexBlock tail = tailOf(queue);
    if (moved.offset() >= tail.start()) {
      queue.stageTail(tail.moved(moved.offset(), moved.body()));
      return;
    }
    IndexBlock block = blocks.fullForUpdate(queue.uid(), moved.offset());
    if (block != null) {
      blocks.stage(queue.uid(), block.moved(moved.offset(), moved.body()));
    }
  }

  /** Raises the minimum offset of a queue whose first messages are deleted. */
  void stageMin(QueueId id, long newMin) {
    findForUpdate(id)
        .ifPresent(queue -> {
          touch(queue);
          queue.stageMin(newMin);
        });
  }

  /** Adds the staged index blocks to the batch that is written before {@link #publish()}. */
  void beforeWrite(ViewWriteBatch viewWriteBatch) {
    blocks.drainTo(viewWriteBatch);
  }

  /** Publishes the staged changes to readers, and returns the changed queues. */
  List<QueueState> publish() {
    List<QueueState> changed = touched;
    touched = new ArrayList<>();
    long stamp = publication.writeLock();
    try {
      for (QueueState queue : changed) {
        queue.publish();
      }
    } finally {
      publication.unlockWrite(stamp);
    }
    return changed;
  }

  /**
   * Takes back the offsets that were assigned to batches that never became durable. All staged
   * changes must have been published.
   */
  public void resetToApplied() {
    for (QueueState queue : byName.values()) {
      queue.resetToApplied();
      if (!queue.hasBegun()) {
        byName.remove(queue.id());
        byUid.remove(queue.uid());
        bytes -= QUEUE_BYTES;
      }
    }
  }

  /**
   * Adds the bounds and the incomplete index block of each queue that changed since the last
   * checkpoint to the write batch.
   */
  void checkpoint(ViewWriteBatch viewWriteBatch) {
    writeDirty(dirty.size(), viewWriteBatch);
    dirty = new ArrayList<>();
  }

  /** Returns the number of queues that a checkpoint would have to write. */
  int dirtyCount() {
    return dirty.size();
  }

  /**
   * Like {@code checkpoint}, but only for the {@code count} queues that have been dirty for
   * longest.
   */
  void writeDirty(int count, ViewWriteBatch viewWriteBatch) {
    List<QueueState> oldest = dirty.subList(0, count);
    for (QueueState queue : oldest) {
      viewWriteBatch.put(ViewFamily.QUEUES, ViewKeys.queueByName(queue.id()), encode(queue));
      IndexBlock tail = queue.staged();
      if (tail != null && queue.stagedMax() > tail.start()) {
        viewWriteBatch.put(
            ViewFamily.BLOCKS,
            IndexBlockStore.key(queue.uid(), tail.start()),
            tail.encode((int) (queue.stagedMax() - tail.start())));
      }
      queue.makeClean();
      if (viewWriteBatch.sizeBytes() > MAX_CHECKPOINT_BATCH_BYTES) {
        // Only the checkpoint's flush makes the rows durable, so they need not be written as one
        // batch.
        viewWriteBatch.write();
      }
    }
    oldest.clear();
  }

  /**
   * Returns whether the cached queues exceed their memory limit, so that a checkpoint is needed.
   */
  boolean needsCheckpoint() {
    return bytes > maxBytes;
  }

  /**
   * Evicts the queues that did not change between the last two checkpoints, or all stored queues if
   * the memory limit is exceeded. The rows of {@link #checkpoint} must be in the database, with
   * nothing staged since.
   */
  void evict() {
    unstoredNames.clear();
    boolean overLimit = needsCheckpoint();
    for (QueueState queue : byName.values()) {
      if ((queue.isIdle() || overLimit) && queue.isStored()) {
        byName.remove(queue.id());
        byUid.remove(queue.uid());
        IndexBlock tail = queue.staged();
        bytes -= QUEUE_BYTES + (tail == null ? 0 : tail.sizeBytes());
      }
    }
  }

  /** Returns the names of all queues in the database or in memory. */
  Set<QueueId> names() {
    Set<QueueId> names = new HashSet<>(unstoredNames.values());
    store.scan(
        ViewFamily.QUEUES,
        ViewKeys.firstQueueByName(),
        (key, value) -> {
          boolean isName = ViewKeys.isQueueByName(key);
          if (isName) {
            names.add(ViewKeys.queueOf(key));
          }
          return isName;
        });
    return names;
  }

  /**
   * See {@link io.escrowmq.spi.storage.MessageLog#queues}. The queues are returned in key order.
   */
  public List<QueueId> names(Optional<QueueId> after, int limit) {
    byte[] from =
        after
            .map(id -> RowKeys.after(ViewKeys.queueByName(id)))
            .orElseGet(ViewKeys::firstQueueByName);
    TreeMap<Bytes, QueueId> page = new TreeMap<>();
    for (Map.Entry<Bytes, QueueId> unstored :
        unstoredNames.tailMap(Bytes.wrap(from), true).entrySet()) {
      if (page.size() == limit) {
        break;
      }
      if (find(unstored.getValue()).filter(queue -> queue.bounds().max() > 0).isPresent()) {
        page.put(unstored.getKey(), unstored.getValue());
      }
    }
    int[] stored = new int[1];
    store.scan(
        ViewFamily.QUEUES,
        from,
        (key, value) -> {
          if (!ViewKeys.isQueueByName(key) || stored[0]++ == limit) {
            return false;
          }
          page.put(Bytes.wrap(key), ViewKeys.queueOf(key));
          return true;
        });
    return page.values().stream().limit(limit).toList();
  }

  private void name(QueueState queue, ViewWriteBatch viewWriteBatch) {
    byte[] key = ViewKeys.queueByName(queue.id());
    viewWriteBatch.put(ViewFamily.QUEUES, ViewKeys.queueByUid(queue.uid()), key);
    unstoredNames.put(Bytes.wrap(key), queue.id());
  }

  private void cache(QueueState queue) {
    byName.put(queue.id(), queue);
    idleBounds.remove(queue.id());
    byUid.put(queue.uid(), queue);
    bytes += QUEUE_BYTES;
  }

  private void touch(QueueState queue) {
    if (queue.makeTouched()) {
      touched.add(queue);
    }
    if (queue.makeDirty()) {
      dirty.add(queue);
    }
  }

  private IndexBlock tailOf(QueueState queue) {
    IndexBlock staged = queue.staged();
    if (staged != null) {
      return staged;
    }
    long start = IndexBlock.startOf(queue.stagedMax());
    IndexBlock stored = start == queue.stagedMax() ? null : blocks.stored(queue.uid(), start);
    IndexBlock loaded = stored == null ? IndexBlock.empty(queue.stagedMax()) : stored;
    bytes += loaded.sizeBytes();
    queue.stageTail(loaded);
    return loaded;
  }

  private @Nullable IndexBlock block(QueueState queue, long offset) {
    IndexBlock tail = queue.tailWith(offset);
    return tail != null ? tail : blocks.stored(queue.uid(), offset);
  }

  private @Nullable QueueState stored(QueueId id) {
    byte[] row = store.get(ViewFamily.QUEUES, ViewKeys.queueByName(id));
    if (row == null) {
      return null;
    }
    ByteBuffer buffer = ByteBuffer.wrap(row);
    long uid = buffer.getLong();
    QueueBounds bounds = new QueueBounds(buffer.getLong(), buffer.getLong());
    return new QueueState(id, uid, bounds, publication);
  }

  private static byte[] encode(QueueState queue) {
    return ByteBuffer.allocate(3 * Long.BYTES)
        .putLong(queue.uid())
        .putLong(queue.stagedMin())
        .putLong(queue.stagedMax())
        .array();
  }
}
