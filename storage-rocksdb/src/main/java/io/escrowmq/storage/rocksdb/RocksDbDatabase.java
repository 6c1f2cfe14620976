package io.escrowmq.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.rocksdb.files.ColumnFamilyHandles;
import io.escrowmq.rocksdb.files.ColumnFamilyHandles.Access;
import io.escrowmq.rocksdb.files.DeletedRowCompaction;
import io.escrowmq.rocksdb.files.RocksDbLibraryLoader;
import io.escrowmq.rocksdb.files.RowVisitor;
import io.escrowmq.rocksdb.files.StoredTables;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sole owner of the embedded database and of all native objects. Reads are thread-safe and fail
 * if the database is closed; one thread writes, and creates and drops buckets.
 */
final class RocksDbDatabase implements GroupSink, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RocksDbDatabase.class);

  static {
    RocksDbLibraryLoader.load();
  }

  private final NativeResources nativeResources;
  private final RocksDB rocks;
  private final ColumnFamilyHandles<StoreFamily> families;
  private final ConcurrentSkipListMap<Long, MessageBucket> buckets = new ConcurrentSkipListMap<>();

  /** Held while a bucket is created or dropped, and during operations on all buckets. */
  private final ReentrantLock bucketLock = new ReentrantLock();

  private RocksDbDatabase(NativeResources nativeResources, Path directory) throws RocksDBException {
    this.nativeResources = nativeResources;
    List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
    for (StoreFamily family : StoreFamily.values()) {
      descriptors.add(new ColumnFamilyDescriptor(family.storedName(), nativeResources.of(family)));
    }
    for (String name : MessageBucket.namesIn(directory)) {
      descriptors.add(new ColumnFamilyDescriptor(name.getBytes(UTF_8), nativeResources.ofBucket()));
    }
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    rocks = RocksDB.open(nativeResources.database(), directory.toString(), descriptors, handles);
    try {
      Iterator<ColumnFamilyHandle> next = handles.iterator();
      families =
          new ColumnFamilyHandles<>(
              rocks,
              nativeResources.reading(),
              StoreFamily.class,
              next,
              (_, e) -> RocksDbFailures.reading("reading", e));
      adoptBuckets(next);
    } catch (RocksDBException | RuntimeException e) {
      rocks.close();
      throw e;
    }
  }

  /** Opens the database, creating it if it does not exist. */
  static RocksDbDatabase open(Path directory, RocksDbOptions options) {
    NativeResources nativeResources = new NativeResources(options);
    try {
      return new RocksDbDatabase(nativeResources, directory);
    } catch (RocksDBException e) {
      nativeResources.close();
      throw RocksDbFailures.opening(directory, e);
    } catch (RuntimeException e) {
      nativeResources.close();
      throw e;
    }
  }

  Tables tables() {
    return new StoredTables<>(families, StoreFamily.ROWS);
  }

  /** Returns the value, or null if there is none. */
  byte @Nullable [] get(StoreFamily family, byte[] key) {
    return families.get(family, key);
  }

  /** Returns the value in the bucket, or null if there is none or the bucket was dropped. */
  byte @Nullable [] get(MessageBucket bucket, byte[] key) {
    return inBucket(bucket, () -> families.get(bucket.handle(), nativeResources.reading(), key));
  }

  /** Visits rows in key order, starting at the given key. */
  void scan(StoreFamily family, byte[] from, RowVisitor visitor) {
    families.scan(family, from, visitor);
  }

  /** Visits rows of the bucket; none if the bucket was dropped. */
  void scan(MessageBucket bucket, byte[] from, RowVisitor visitor) {
    scan(bucket, nativeResources.reading(), from, visitor);
  }

  /** Visits rows of the bucket, verifying checksums and without filling the cache. */
  void scanUncached(MessageBucket bucket, byte[] from, RowVisitor visitor) {
    scan(bucket, nativeResources.uncachedReading(), from, visitor);
  }

  private void scan(MessageBucket bucket, ReadOptions options, byte[] from, RowVisitor visitor) {
    var _ =
        inBucket(
            bucket,
            () -> {
              families.scan(bucket.handle(), options, from, visitor);
              return bucket;
            });
  }

  /**
   * Returns the entry with the greatest key that is less than or equal to the given key, or null.
   */
  Map.@Nullable Entry<byte[], byte[]> floor(StoreFamily family, byte[] key) {
    try (Access _ = families.enter();
        RocksIterator rows =
            rocks.newIterator(families.handle(family), nativeResources.reading())) {
      rows.seekForPrev(key);
      rows.status();
      return rows.isValid() ? Map.entry(rows.key(), rows.value()) : null;
    } catch (RocksDBException e) {
      throw RocksDbFailures.reading("a lookup in " + family, e);
    }
  }

  /** Runs several reads against one snapshot. */
  <T> T withSnapshot(Function<SnapshotView, T> reads) {
    try (Access _ = families.enter()) {
      Snapshot snapshot = rocks.getSnapshot();
      try (ReadOptions options = new ReadOptions().setSnapshot(snapshot)) {
        return reads.apply(new SnapshotView(options));
      } finally {
        rocks.releaseSnapshot(snapshot);
        snapshot.close();
      }
    }
  }

  /** A snapshot of the database. Valid only inside {@link #withSnapshot}. */
  final class SnapshotView {
    private final ReadOptions options;

    private SnapshotView(ReadOptions options) {
      this.options = options;
    }

    byte @Nullable [] get(StoreFamily family, byte[] key) {
      return families.get(families.handle(family), options, key);
    }

    void scan(StoreFamily family, byte[] from, byte[] end, RowVisitor visitor) {
      families.scan(family, options, from, end, visitor);
    }
  }

  @Override
  public void write(byte[] serialized, boolean sync) throws RocksDBException {
    try (Access _ = families.enter();
        WriteBatch batch = new WriteBatch(serialized)) {
      rocks.write(nativeResources.writing(sync), batch);
    }
  }

  /**
   * Returns the number of flushes and compactions that have failed since the database was opened.
   */
  long backgroundErrors() throws RocksDBException {
    try (Access _ = families.enter()) {
      return rocks.getLongProperty("rocksdb.background-errors");
    }
  }

  /** Syncs all data that was written without a sync. */
  void syncWritten() throws RocksDBException {
    try (Access _ = families.enter()) {
      rocks.flushWal(true);
    }
  }

  /** Returns the number of writes for which RocksDB has synced its log. For tests. */
  long syncedWrites() throws RocksDBException {
    try (Access _ = families.enter()) {
      return Long.parseLong(
          rocks.getMapProperty("rocksdb.dbstats").getOrDefault("db.wal_syncs", "0"));
    }
  }

  /** Returns the sequence number of the last change. */
  long sequence() {
    try (Access _ = families.enter()) {
      return rocks.getLatestSequenceNumber();
    }
  }

  /** Throws if the database is closed. */
  void checkOpen() {
    families.enter().close();
  }

  /** Returns the bucket, or null if it does not exist. */
  @Nullable MessageBucket bucket(long ordinal) {
    return buckets.get(ordinal);
  }

  /** Returns all buckets, oldest first. */
  List<MessageBucket> buckets() {
    return List.copyOf(buckets.values());
  }

  /** Returns the id of a family in a write batch. */
  int number(StoreFamily family) {
    return families.number(family);
  }

  MessageBucket createBucket(long ordinal, MessageBucket.Stats stats) throws RocksDBException {
    return withBucketLock(_ -> {
      byte[] name = MessageBucket.nameOf(ordinal).getBytes(UTF_8);
      ColumnFamilyHandle handle =
          rocks.createColumnFamily(new ColumnFamilyDescriptor(name, nativeResources.ofBucket()));
      MessageBucket bucket = new MessageBucket(ordinal, handle, stats);
      buckets.put(ordinal, bucket);
      return bucket;
    });
  }

  /** Drops a bucket with all its contents; reads in progress may finish. */
  void dropBucket(MessageBucket bucket) throws RocksDBException {
    var _ =
        withBucketLock(_ -> {
          if (buckets.remove(bucket.ordinal(), bucket)) {
            rocks.dropColumnFamily(bucket.handle());
            bucket.release();
          }
          return bucket;
        });
  }

  /** An operation on the database as a whole. */
  @FunctionalInterface
  interface DatabaseAction<T> {
    T of(RocksDB database) throws RocksDBException;
  }

  /** Runs an operation on the whole database while no bucket can be created or dropped. */
  <T> T withBucketLock(DatabaseAction<T> work) throws RocksDBException {
    try (Access _ = families.enter()) {
      bucketLock.lock();
      try {
        return work.of(rocks);
      } finally {
        bucketLock.unlock();
      }
    }
  }

  /**
   * Starts flushing a bucket's memtable, so that it does not prevent the truncation of the
   * write-ahead log.
   */
  void startFlush(MessageBucket bucket) throws RocksDBException {
    try (Access _ = families.enter();
        FlushOptions options = new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
      rocks.flush(options, bucket.handle());
    }
  }

  void flush() {
    try (Access _ = families.enter()) {
      flushLocked();
    }
  }

  /** Compacts a family, so that scans need not skip its tombstones. */
  void compact(StoreFamily family) throws RocksDBException {
    try (Access _ = families.enter()) {
      rocks.compactRange(families.handle(family));
    }
  }

  DeletedRowCompaction<StoreFamily> deletedRowCompaction(
      long maxStoreBytes, RocksDbDiskPressure pressure) {
    return new DeletedRowCompaction<>(
        rocks,
        families,
        List.of(StoreFamily.ROWS),
        maxStoreBytes,
        () -> pressure.use().usableBytes());
  }

  void verifyFiles() {
    try (Access _ = families.enter()) {
      rocks.verifyChecksum();
    } catch (RocksDBException e) {
      throw RocksDbFailures.reading("verification", e);
    }
  }

  long fileBytes() {
    try (Access _ = families.enter()) {
      return tableAndBlobBytes();
    } catch (RocksDBException e) {
      throw RocksDbFailures.reading("reading the size of RocksDB's files", e);
    }
  }

  private long tableAndBlobBytes() throws RocksDBException {
    return sum("rocksdb.total-sst-files-size") + blobBytes();
  }

  Map<String, Long> statistics() {
    try (Access _ = families.enter()) {
      Map<String, Long> statistics = new HashMap<>();
      long readers = sum("rocksdb.estimate-table-readers-mem");
      statistics.put("native-memory-bytes", nativeResources.cacheBytes() + readers);
      statistics.put("block-cache-bytes", nativeResources.cacheBytes());
      statistics.put("table-readers-bytes", readers);
      statistics.put("memory-tables-bytes", sum("rocksdb.cur-size-all-mem-tables"));
      statistics.put("files-bytes", tableAndBlobBytes());
      statistics.put("compactions-pending-bytes", sum("rocksdb.estimate-pending-compaction-bytes"));
      statistics.put("background-errors", rocks.getLongProperty("rocksdb.background-errors"));
      statistics.put("open-reads", (long) openReads() - 1);
      statistics.put("buckets", (long) buckets.size());
      return statistics;
    } catch (RocksDBException e) {
      throw RocksDbFailures.reading("reading the statistics of RocksDB", e);
    }
  }

  int openReads() {
    return families.activeAccesses();
  }

  boolean isEverythingClosed() {
    return nativeResources.isClosed() && !rocks.isOwningHandle();
  }

  /** Flushes the memtables and closes the database. Waits for reads in progress. Idempotent. */
  @Override
  public void close() {
    families.close(
        this::flushLast,
        () -> {
          buckets.values().forEach(MessageBucket::release);
          rocks.close();
          nativeResources.close();
        });
  }

  private void flushLast() {
    try {
      flushLocked();
    } catch (StorageException.Unavailable | StorageException.Corrupt e) {
      LOG.warn(
          "the final flush failed while closing; the next start replays the write-ahead log", e);
    }
  }

  private void flushLocked() {
    List<ColumnFamilyHandle> all = new ArrayList<>(families.all());
    List<MessageBucket> held = buckets().stream().filter(MessageBucket::acquire).toList();
    held.forEach(bucket -> all.add(bucket.handle()));
    try (FlushOptions options = new FlushOptions().setAllowWriteStall(true)) {
      rocks.flush(options, all);
    } catch (RocksDBException e) {
      throw RocksDbFailures.reading("flushing", e);
    } finally {
      held.forEach(MessageBucket::release);
    }
  }

  /**
   * Registers the existing buckets. A bucket without a metadata row is dropped, because a crash has
   * interrupted either its creation or its deletion.
   */
  private void adoptBuckets(Iterator<ColumnFamilyHandle> handles) throws RocksDBException {
    while (handles.hasNext()) {
      ColumnFamilyHandle handle = handles.next();
      long ordinal = MessageBucket.ordinalOf(new String(handle.getName(), UTF_8));
      byte[] row = rocks.get(families.handle(StoreFamily.STORE), RocksDbKeys.bucket(ordinal));
      if (row == null) {
        rocks.dropColumnFamily(handle);
        handle.close();
      } else {
        buckets.put(ordinal, new MessageBucket(ordinal, handle, MessageBucket.Stats.decode(row)));
      }
    }
  }

  private <T> @Nullable T inBucket(MessageBucket bucket, Supplier<@Nullable T> action) {
    try (Access _ = families.enter()) {
      if (!bucket.acquire()) {
        return null;
      }
      try {
        return action.get();
      } finally {
        bucket.release();
      }
    }
  }

  private long sum(String property) throws RocksDBException {
    return rocks.getAggregatedLongProperty(property);
  }

  private long blobBytes() throws RocksDBException {
    long total = 0;
    for (MessageBucket bucket : buckets.values()) {
      if (bucket.acquire()) {
        try {
          total += rocks.getLongProperty(bucket.handle(), "rocksdb.total-blob-file-size");
        } finally {
          bucket.release();
        }
      }
    }
    return total;
  }
}
