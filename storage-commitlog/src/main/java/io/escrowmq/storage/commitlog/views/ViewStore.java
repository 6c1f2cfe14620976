package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.AutoRecoveryDisabler;
import io.escrowmq.rocksdb.files.BackgroundScheduler;
import io.escrowmq.rocksdb.files.BackgroundWritePacer;
import io.escrowmq.rocksdb.files.BatchBuffer;
import io.escrowmq.rocksdb.files.CloseableStack;
import io.escrowmq.rocksdb.files.ColumnFamilyHandles;
import io.escrowmq.rocksdb.files.ColumnFamilyHandles.Access;
import io.escrowmq.rocksdb.files.CompactionSpaceLimiter;
import io.escrowmq.rocksdb.files.DeletedRowCompaction;
import io.escrowmq.rocksdb.files.FlushedFilesCopier;
import io.escrowmq.rocksdb.files.RecycledRecordRepair;
import io.escrowmq.rocksdb.files.RocksDbLibraryLoader;
import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.rocksdb.files.RowVisitor;
import io.escrowmq.rocksdb.files.StoredTables;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.engine.HeapScaling;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The sole owner of the embedded database and of all native objects. Reads are thread-safe and fail
 * if the database is closed; one thread writes.
 *
 * <p>There is no write-ahead log, and memtables are written to files only by {@link #startFlush()},
 * so the files always contain exactly the last checkpoint. A failed flush stops all writes until
 * the database is reopened; reads continue.
 */
public final class ViewStore implements AutoCloseable {

  private static final long FULL_CACHE_BYTES = 64L << 20;
  private static final long CACHE_BYTES = HeapScaling.scale(FULL_CACHE_BYTES);
  private static final long NEVER_FULL_BYTES = 1L << 30;
  private static final long ARENA_BLOCK_BYTES = 256L << 10;
  private static final int BLOOM_BITS_PER_KEY = 10;
  private static final int MAX_MEMTABLES = 6;

  /** The packed keys of a prefix span several blocks, each of which would be a read of its own. */
  private static final long PREFIX_READAHEAD_BYTES = 32L << 10;

  /**
   * The space that must stay free in addition to the files of a flush, for manifests and RocksDB's
   * own log.
   */
  private static final long SPARE_BYTES = 8L << 20;

  private static final String NO_SPACE = "No space left";

  private static final long MAX_INFO_LOG_BYTES = 1L << 20;

  /**
   * A level-0 file count that is never reached. Files may accumulate in a family that cannot be
   * compacted for lack of space, but must never stall writers.
   */
  private static final int NO_STOP = 1 << 20;

  /**
   * The number of files that triggers a compaction in a family with random keys. Each additional
   * file is another Bloom filter to check, but each compaction rewrites all files.
   */
  private static final int FILES_BEFORE_COMPACTION = 10;

  static {
    RocksDbLibraryLoader.load();
  }

  private final CloseableStack natives;
  private final RocksDB database;
  private final ColumnFamilyHandles<ViewFamily> families;
  private final WriteOptions writing;
  private final CompactionSpaceLimiter compactionLimiter;
  private volatile long usableBytes = Long.MAX_VALUE;
  private long errorsSeen;

  private ViewStore(Path directory, CloseableStack natives) throws RocksDBException {
    this.natives = natives;
    Cache cache = natives.add(new LRUCache(CACHE_BYTES));
    BloomFilter bloom = natives.add(new BloomFilter(BLOOM_BITS_PER_KEY));
    List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
    for (ViewFamily family : ViewFamily.values()) {
      descriptors.add(
          new ColumnFamilyDescriptor(family.storedName(), optionsOf(family, cache, bloom)));
    }
    compactionLimiter = natives.add(new CompactionSpaceLimiter());
    DBOptions options =
        natives
            .add(new DBOptions())
            .setSstFileManager(compactionLimiter.files())
            .setCreateIfMissing(true)
            .setCreateMissingColumnFamilies(true)
            .setAtomicFlush(true)
            .setAvoidFlushDuringShutdown(true)
            .setAvoidFlushDuringRecovery(true)
            .setStatsDumpPeriodSec(0)
            .setStatsPersistPeriodSec(0)
            .setKeepLogFileNum(2)
            .setMaxLogFileSize(MAX_INFO_LOG_BYTES)
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL);
    natives.add(new BackgroundWritePacer()).applyTo(options);
    writing = natives.add(new WriteOptions()).setDisableWAL(true);
    ReadOptions reading = natives.add(new ReadOptions());
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    database = natives.add(RocksDB.open(options, directory.toString(), descriptors, handles));
    families =
        new ColumnFamilyHandles<>(
            database, reading, ViewFamily.class, handles.iterator(), ViewStore::failure);
  }

  private ColumnFamilyOptions optionsOf(ViewFamily family, Cache cache, BloomFilter bloom) {
    BlockBasedTableConfig table = new BlockBasedTableConfig().setBlockCache(cache);
    if (family.pointReads()) {
      table.setFilterPolicy(bloom);
    }
    if (CACHE_BYTES < FULL_CACHE_BYTES) {
      // The indexes and filters grow with the backlog. If a small heap has reduced the block cache,
      // partition them so that they are paged through that cache.
      table.setIndexType(IndexType.kTwoLevelIndexSearch).setPartitionFilters(true);
    }
    ColumnFamilyOptions options =
        natives
            .add(new ColumnFamilyOptions())
            .setTableFormatConfig(table)
            .setWriteBufferSize(NEVER_FULL_BYTES)
            .setArenaBlockSize(ARENA_BLOCK_BYTES)
            .setMaxWriteBufferNumber(MAX_MEMTABLES)
            .setLevel0SlowdownWritesTrigger(NO_STOP)
            .setLevel0StopWritesTrigger(NO_STOP);
    if (family == ViewFamily.META) {
      AutoRecoveryDisabler.disable(options);
    }
    if (family.hasRandomKeys()) {
      options
          .setCompactionStyle(CompactionStyle.UNIVERSAL)
          .setLevel0FileNumCompactionTrigger(FILES_BEFORE_COMPACTION)
          .setCompressionType(CompressionType.NO_COMPRESSION);
    } else {
      options.setTtl(DeletedRowCompaction.TOMBSTONE_TTL_SECONDS);
    }
    return options;
  }

  /**
   * Opens the database, creating it if it does not exist.
   *
   * @throws StorageException.Corrupt if RocksDB rejects the files
   * @throws StorageException.Unavailable if the files cannot be read or the disk is full
   */
  public static ViewStore open(Path directory) {
    CloseableStack natives = new CloseableStack();
    try {
      new RecycledRecordRepair(directory).repair();
      return new ViewStore(directory, natives);
    } catch (IOException e) {
      throw openFailure(directory, e);
    } catch (RocksDBException e) {
      natives.close();
      // Detect a full disk by the error message, because an error during opening loses its status
      // code.
      if (String.valueOf(e.getMessage()).contains(NO_SPACE)) {
        throw openFailure(directory, e);
      }
      throw new StorageException.Corrupt(
          "the views in " + directory + " cannot be opened: " + e.getMessage(), e);
    }
  }

  private static StorageException openFailure(Path directory, Exception e) {
    return StorageException.fatal(
        "the views in " + directory + " cannot be opened: " + e.getMessage(),
        "Check that the directory is readable and writable and has free space; then start"
            + " the server again.",
        e);
  }

  /**
   * Throws {@code Closed} if the database is closed; for reads that are served without the
   * database.
   */
  void requireOpen() {
    families.enter().close();
  }

  Tables tables() {
    return new StoredTables<>(families, ViewFamily.ROWS);
  }

  /** Returns the value, or null if there is none. */
  byte @Nullable [] get(ViewFamily family, byte[] key) {
    return families.get(family, key);
  }

  /** Visits rows in key order, starting at the given key. */
  void scan(ViewFamily family, byte[] from, RowVisitor visitor) {
    families.scan(family, from, visitor);
  }

  /** Visits the rows with keys in {@code [from, end)}. */
  void scan(ViewFamily family, byte[] from, byte[] end, RowVisitor visitor) {
    families.scan(family, from, end, visitor);
  }

  /**
   * Passes the rows with each prefix to its visitor, until that visitor returns false. Bypasses the
   * block cache, which so many rows would displace.
   *
   * @param visitors by prefixes of equal length, in unsigned byte order
   */
  void scanPrefixes(ViewFamily family, SortedMap<byte[], RowVisitor> visitors) {
    try (Access _ = families.enter();
        ReadOptions uncached =
            new ReadOptions().setFillCache(false).setReadaheadSize(PREFIX_READAHEAD_BYTES);
        RocksIterator rows = database.newIterator(families.handle(family), uncached)) {
      byte[] key = {};
      for (Map.Entry<byte[], RowVisitor> entry : visitors.entrySet()) {
        byte[] prefix = entry.getKey();
        if (key != null && Arrays.compareUnsigned(key, prefix) < 0) {
          rows.seek(prefix);
          key = keyOf(rows);
        }
        while (key != null
            && RowKeys.startsWith(key, prefix)
            && entry.getValue().row(key, rows.value())) {
          rows.next();
          key = keyOf(rows);
        }
      }
    } catch (RocksDBException e) {
      throw failure("scanning", e);
    }
  }

  /** Returns null at the end. An iterator is also invalid after a read error, which is thrown. */
  private static byte @Nullable [] keyOf(RocksIterator rows) throws RocksDBException {
    if (rows.isValid()) {
      return rows.key();
    }
    rows.status();
    return null;
  }

  /** Returns the first key in {@code [from, end)}, or {@code end} if there is none. */
  byte[] firstKey(ViewFamily family, byte[] from, byte[] end) {
    byte[][] first = {end};
    scan(
        family,
        from,
        end,
        (key, _) -> {
          first[0] = key;
          return false;
        });
    return first[0];
  }

  /**
   * Returns the greatest key of the family that is less than or equal to the given key, or null.
   */
  byte @Nullable [] floorKey(ViewFamily family, byte[] key) {
    try (Access _ = families.enter();
        RocksIterator rows = database.newIterator(families.handle(family))) {
      rows.seekForPrev(key);
      return keyOf(rows);
    } catch (RocksDBException e) {
      throw failure("reading", e);
    }
  }

  ViewWriteBatch newWriteBatch() {
    return new ViewWriteBatch(this);
  }

  /** Applies a write batch that {@link io.escrowmq.rocksdb.files.BatchBuffer} has serialized. */
  void write(byte[] serialized) {
    try (Access _ = families.enter();
        WriteBatch batch = new WriteBatch(serialized)) {
      database.write(writing, batch);
    } catch (RocksDBException e) {
      throw failure("writing", e);
    }
  }

  /** Starts an atomic flush of all memtables, and returns immediately. */
  void startFlush() {
    flush(false);
  }

  void flushNow() {
    flush(true);
  }

  /** Returns the task that frees the space of deleted rows, for a store with this size limit. */
  public BackgroundScheduler.PeriodicTask deletedRowCompaction(long maxStoreBytes) {
    return new DeletedRowCompaction<>(
        database,
        families,
        List.of(ViewFamily.ROWS, ViewFamily.BLOCKS, ViewFamily.KEYS),
        maxStoreBytes,
        () -> usableBytes);
  }

  /** Records the free space of the file system. */
  public void setUsableBytes(long bytes) {
    usableBytes = bytes;
    compactionLimiter.set(Math.max(bytes - memoryTableBytes() - SPARE_BYTES, 0));
  }

  /** Returns whether the disk has space for a flush of all memtables. */
  public boolean hasRoomForFlush() {
    return usableBytes >= memoryTableBytes() + SPARE_BYTES;
  }

  /**
   * Throws if a failed background flush has made the database reject writes. Always call this
   * method from the same thread.
   */
  public void checkWritable() {
    long errors = backgroundErrors();
    if (errors != errorsSeen) {
      errorsSeen = errors;
      // An empty write changes nothing, but fails whenever any other write would.
      write(new BatchBuffer().take());
    }
  }

  /** Returns the number of background errors so far. */
  public long backgroundErrors() {
    return property(ViewFamily.META, "rocksdb.background-errors");
  }

  public boolean isFlushing() {
    return sum("rocksdb.num-immutable-mem-table") > 0;
  }

  /** Returns the native memory in use, in bytes: memtables, table readers and block cache. */
  long memoryBytes() {
    return memoryTableBytes()
        + sum("rocksdb.estimate-table-readers-mem")
        + property(ViewFamily.META, "rocksdb.block-cache-usage");
  }

  long fileBytes() {
    return sum("rocksdb.total-sst-files-size");
  }

  /** Creates a database in the directory from hard links to the files of the last flush. */
  public void linkFiles(Path directory) throws IOException {
    try (Access _ = families.enter()) {
      FlushedFilesCopier.link(database, directory);
    } catch (RocksDBException e) {
      throw failure("copying", e);
    }
  }

  /** Returns the id of the family in a write batch. */
  int idOf(ViewFamily family) {
    return families.number(family);
  }

  /** Closes the database without flushing. Waits for reads in progress. Idempotent. */
  @Override
  public void close() {
    families.close(() -> {}, natives::close);
  }

  private void flush(boolean wait) {
    try (Access _ = families.enter();
        FlushOptions options = new FlushOptions().setWaitForFlush(wait).setAllowWriteStall(true)) {
      database.flush(options, families.all());
    } catch (RocksDBException e) {
      throw failure("flushing", e);
    }
  }

  private long memoryTableBytes() {
    return sum("rocksdb.cur-size-all-mem-tables");
  }

  private long sum(String property) {
    long total = 0;
    for (ViewFamily family : ViewFamily.values()) {
      total += property(family, property);
    }
    return total;
  }

  private long property(ViewFamily family, String property) {
    try (Access _ = families.enter()) {
      return database.getLongProperty(families.handle(family), property);
    } catch (RocksDBException e) {
      throw failure("reading properties of", e);
    }
  }

  private static StorageException failure(String operation, RocksDBException e) {
    return StorageException.fatal(
        operation + " the views failed: " + e.getMessage(),
        "Check the device; then restart the server, which rebuilds the views from the log.",
        e);
  }
}
