package io.escrowmq.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.rocksdb.files.NativeLibrary;
import io.escrowmq.rocksdb.files.OpenFamilies;
import io.escrowmq.rocksdb.files.OpenFamilies.Visit;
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

/**
 * The sole owner of the embedded database and of all native objects. Reads are thread-safe and fail if the database is closed; one thread writes, and creates and drops buckets.
 */
final class Database implements GroupSink, AutoCloseable {

  static {
    NativeLibrary.load();
  }

  private final Natives natives;
  private final RocksDB rocks;
  private final OpenFamilies<Family> families;
  private final ConcurrentSkipListMap<Long, Bucket> buckets = new ConcurrentSkipListMap<>();

  /**
   * Held while a bucket is created or dropped, and during operations on all buckets.
   */
  private final ReentrantLock shape = new ReentrantLock();

  private Database(Natives natives, Path directory) throws RocksDBException {
    this.natives = natives;
    List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
    for (Family family : Family.values()) {
      descriptors.add(new ColumnFamilyDescriptor(family.storedName(), natives.of(family)));
    }
    for (String name : Bucket.namesIn(directory)) {
      descriptors.add(new ColumnFamilyDescriptor(name.getBytes(UTF_8), natives.ofBucket()));
    }
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    rocks = RocksDB.open(natives.database(), directory.toString(), descriptors, handles);
    try {
      Iterator<ColumnFamilyHandle> next = handles.iterator();
      families =
          new OpenFamilies<>(
              rocks,
              natives.reading(),
              Family.class,
              next,
              (_, e) -> Failures.reading("reading", e));
      adoptBuckets(next);
    } catch (RocksDBException | RuntimeException e) {
      rocks.close();
      throw e;
    }
  }

  /** Opens the database, creating it if it does not exist. */
  static Database open(Path directory, RocksDbOptions options) {
    Natives natives = new Natives(options);
    try {
      return new Database(natives, directory);
    } catch (RocksDBException e) {
      natives.close();
      throw Failures.opening(directory, e);
    } catch (RuntimeException e) {
      natives.close();
      throw e;
    }
  }

  Tables tables() {
    return new StoredTables<>(families, Family.ROWS);
  }

  /**
   * Returns the value, or null if there is none.
   */
  byte @Nullable [] get(Family family, byte[] key) {
    return families.get(family, key);
  }

  /**
   * Returns the value in the bucket, or null if there is none or the bucket was dropped.
   */
  byte @Nullable [] get(Bucket bucket, byte[] key) {
    return inBucket(bucket, () -> families.get(bucket.handle(), natives.reading(), key));
  }

  /**
   * Visits rows in key order, starting at the given key.
   */
  void scan(Family family, byte[] from, RowVisitor visitor) {
    families.scan(family, from, visitor);
  }

  /**
   * Visits rows of the bucket; none if the bucket was dropped.
   */
  void scan(Bucket bucket, byte[] from, RowVisitor visitor) {
    scan(bucket, natives.reading(), from, visitor);
  }

  /**
   * Visits rows of the bucket, verifying checksums and without filling the cache.
   */
  void scanUncached(Bucket bucket, byte[] from, RowVisitor visitor) {
    scan(bucket, natives.passing(), from, visitor);
  }

  private void scan(Bucket bucket, ReadOptions options, byte[] from, RowVisitor visitor) {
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
  Map.@Nullable Entry<byte[], byte[]> floor(Family family, byte[] key) {
    try (Visit _ = families.enter();
        RocksIterator rows = rocks.newIterator(families.handle(family), natives.reading())) {
      rows.seekForPrev(key);
      rows.status();
      return rows.isValid() ? Map.entry(rows.key(), rows.value()) : null;
    } catch (RocksDBException e) {
      throw Failures.reading("a look-up in " + family, e);
    }
  }

  /**
   * Runs several reads against one snapshot.
   */
  <T> T atOneMoment(Function<Moment, T> reads) {
    try (Visit _ = families.enter()) {
      Snapshot snapshot = rocks.getSnapshot();
      try (ReadOptions options = new ReadOptions().setSnapshot(snapshot)) {
        return reads.apply(new Moment(options));
      } finally {
        rocks.releaseSnapshot(snapshot);
        snapshot.close();
      }
    }
  }

  /**
   * A snapshot of the database. Valid only inside {@link #atOneMoment}.
   */
  final class Moment {
    private final ReadOptions options;

    private Moment(ReadOptions options) {
      this.options = options;
    }

    byte @Nullable [] get(Family family, byte[] key) {
      return families.get(families.handle(family), options, key);
    }

    void scan(Family family, byte[] from, RowVisitor visitor) {
      families.scan(families.handle(family), options, from, visitor);
    }
  }

  @Override
  public void write(byte[] serialized, boolean sync) throws RocksDBException {
    try (Visit _ = families.enter();
        WriteBatch batch = new WriteBatch(serialized)) {
      rocks.write(natives.writing(sync), batch);
    }
  }

  /**
   * Returns the number of flushes and compactions that have failed since the database was opened.
   */
  long backgroundErrors() throws RocksDBException {
    try (Visit _ = families.enter()) {
      return rocks.getLongProperty("rocksdb.background-errors");
    }
  }

  /**
   * Syncs all data that was written without a sync.
   */
  void syncWritten() throws RocksDBException {
    try (Visit _ = families.enter()) {
      rocks.flushWal(true);
    }
  }

  /**
   * Returns the sequence number of the last change.
   */
  long sequence() {
    try (Visit _ = families.enter()) {
      return rocks.getLatestSequenceNumber();
    }
  }

  /**
   * Throws if the database is closed.
   */
  void checkOpen() {
    families.enter().close();
  }

  /**
   * Returns the bucket, or null if it does not exist.
   */
  @Nullable Bucket bucket(long ordinal) {
    return buckets.get(ordinal);
  }

  /**
   * Returns all buckets, oldest first.
   */
  List<Bucket> buckets() {
    return List.copyOf(buckets.values());
  }

  /**
   * Returns the id of a family in a write batch.
   */
  int number(Family family) {
    return families.number(family);
  }

  Bucket createBucket(long ordinal, Bucket.Figures figures) throws RocksDBException {
    return whole(_ -> {
      byte[] name = Bucket.nameOf(ordinal).getBytes(UTF_8);
      ColumnFamilyHandle handle =
          rocks.createColumnFamily(new ColumnFamilyDescriptor(name, natives.ofBucket()));
      Bucket bucket = new Bucket(ordinal, handle, figures);
      buckets.put(ordinal, bucket);
      return bucket;
    });
  }

  /**
   * Drops a bucket with all its contents; reads in progress may finish.
   */
  void dropBucket(Bucket bucket) throws RocksDBException {
    var _ =
        whole(_ -> {
          if (buckets.remove(bucket.ordinal(), bucket)) {
            rocks.dropColumnFamily(bucket.handle());
            bucket.release();
          }
          return bucket;
        });
  }

  /**
   * An operation on the database as a whole.
   */
  @FunctionalInterface
  interface Whole<T> {
    T of(RocksDB database) throws RocksDBException;
  }

  /**
   * Runs an operation on the whole database while no bucket can be created or dropped.
   */
  <T> T whole(Whole<T> work) throws RocksDBException {
    try (Visit _ = families.enter()) {
      shape.lock();
      try {
        return work.of(rocks);
      } finally {
        shape.unlock();
      }
    }
  }

  /**
   * Starts flushing a bucket's memtable, so that it does not prevent the truncation of the write-ahead log.
   */
  void startFlush(Bucket bucket) throws RocksDBException {
    try (Visit _ = families.enter();
        FlushOptions options = new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
      rocks.flush(options, bucket.handle());
    }
  }

  void flush() {
    try (Visit _ = families.enter()) {
      flushLocked();
    }
  }

  /**
   * Compacts a family, so that scans need not skip its tombstones.
   */
  void compact(Family family) throws RocksDBException {
    try (Visit _ = families.enter()) {
      rocks.compactRange(families.handle(family));
    }
  }

  void verifyFiles() {
    try (Visit _ = families.enter()) {
      rocks.verifyChecksum();
    } catch (RocksDBException e) {
      throw Failures.reading("verification", e);
    }
  }

  Map<String, Long> statistics() {
    try (Visit _ = families.enter()) {
      Map<String, Long> figures = new HashMap<>();
      long readers = sum("rocksdb.estimate-table-readers-mem");
      figures.put("native-memory-bytes", natives.cacheBytes() + readers);
      figures.put("block-cache-bytes", natives.cacheBytes());
      figures.put("table-readers-bytes", readers);
      figures.put("memory-tables-bytes", sum("rocksdb.cur-size-all-mem-tables"));
      figures.put("files-bytes", sum("rocksdb.total-sst-files-size") + blobBytes());
      figures.put("compactions-pending-bytes", sum("rocksdb.estimate-pending-compaction-bytes"));
      figures.put("background-errors", rocks.getLongProperty("rocksdb.background-errors"));
      figures.put("open-reads", (long) openReads() - 1);
      figures.put("buckets", (long) buckets.size());
      return figures;
    } catch (RocksDBException e) {
      throw Failures.reading("reading the statistics of RocksDB", e);
    }
  }

  int openReads() {
    return families.visits();
  }

  boolean isEverythingClosed() {
    return natives.isClosed() && !rocks.isOwningHandle();
  }

  /**
   * Flushes the memtables and closes the database. Waits for reads in progress. Idempotent.
   */
  @Override
  public void close() {
    families.close(
        this::flushLast,
        () -> {
          buckets.values().forEach(Bucket::release);
          rocks.close();
          natives.close();
        });
  }

  private void flushLast() {
    try {
      flushLocked();
    } catch (StorageException.Unavailable | StorageException.Corrupt e) {
      Engine.LOG.warn("closing without a last flush; the next start replays the log", e);
    }
  }

  private void flushLocked() {
    List<ColumnFamilyHandle> all = new ArrayList<>(families.all());
    List<Bucket> held = buckets().stream().filter(Bucket::acquire).toList();
    held.forEach(bucket -> all.add(bucket.handle()));
    try (FlushOptions options = new FlushOptions().setAllowWriteStall(true)) {
      rocks.flush(options, all);
    } catch (RocksDBException e) {
      throw Failures.reading("flushing", e);
    } finally {
      held.forEach(Bucket::release);
    }
  }

  /**
   * Registers the existing buckets. A bucket without a row was never used or was already being dropped, and is dropped.
   */
  private void adoptBuckets(Iterator<ColumnFamilyHandle> handles) throws RocksDBException {
    while (handles.hasNext()) {
      ColumnFamilyHandle handle = handles.next();
      long ordinal = Bucket.ordinalOf(new String(handle.getName(), UTF_8));
      byte[] row = rocks.get(families.handle(Family.STORE), Keys.bucket(ordinal));
      if (row == null) {
        rocks.dropColumnFamily(handle);
        handle.close();
      } else {
        buckets.put(ordinal, new Bucket(ordinal, handle, Bucket.Figures.decode(row)));
      }
    }
  }

  private <T> @Nullable T inBucket(Bucket bucket, java.util.function.Supplier<@Nullable T> action) {
    try (Visit _ = families.enter()) {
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
    for (Bucket bucket : buckets.values()) {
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
