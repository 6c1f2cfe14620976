package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.AutoRecoveryDisabler;
import io.escrowmq.rocksdb.files.DeletedRowCompaction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.rocksdb.AbstractImmutableNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.ReadOptions;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.WriteOptions;

/**
 * The configuration of RocksDB: all native objects that live as long as the database. They are
 * closed after the database, in reverse order.
 */
final class NativeResources implements AutoCloseable {

  private static final long MIB = 1 << 20;
  private static final long MEMORY_TABLE_BYTES = 64 * MIB;
  private static final long ARENA_BLOCK_BYTES = 256 * 1024;

  private static final long BLOB_BYTES = 4096;
  private static final int BLOOM_BITS_PER_KEY = 10;

  /**
   * The number of sorted runs in a bucket that triggers a compaction. Messages are written once and
   * dropped with their bucket, so compaction benefits only readers; at the default of 4 it used
   * more CPU time than all other work.
   */
  private static final int MESSAGE_RUNS = 10;

  private static final int BACKGROUND_JOBS = 4;

  private final List<AbstractImmutableNativeReference> owned =
      Collections.synchronizedList(new ArrayList<>());
  private final Cache cache;
  private final DBOptions database;
  private final ColumnFamilyOptions counters;
  private final ColumnFamilyOptions points;
  private final ColumnFamilyOptions ranges;
  private final ColumnFamilyOptions bodies;
  private final ColumnFamilyOptions messages;
  private final WriteOptions synced;
  private final WriteOptions written;
  private final ReadOptions reading;
  private final ReadOptions uncachedReading;

  NativeResources(RocksDbOptions options) {
    cache = own(new LRUCache(options.memoryBytes()));
    WriteBufferManager buffers =
        own(new WriteBufferManager(options.writeBufferBytes(), cache, false));
    BloomFilter bloom = own(new BloomFilter(BLOOM_BITS_PER_KEY));
    // Disabling RocksDB's automatic error recovery requires one column family with a huge write
    // buffer. The family of counters is a safe choice, because it is small and is flushed anyway
    // whenever the write-ahead log is truncated.
    counters = AutoRecoveryDisabler.disable(family(options).setTableFormatConfig(table()));
    points = family(options).setTableFormatConfig(table().setFilterPolicy(bloom));
    points.setTtl(DeletedRowCompaction.TOMBSTONE_TTL_SECONDS);
    ranges = family(options).setTableFormatConfig(table());
    bodies = family(options).setTableFormatConfig(table().setFilterPolicy(bloom));
    withBlobs(bodies).setEnableBlobGarbageCollection(true);
    messages = family(options).setTableFormatConfig(table());
    withBlobs(messages)
        .setCompactionStyle(CompactionStyle.UNIVERSAL)
        .setLevel0FileNumCompactionTrigger(MESSAGE_RUNS)
        .setLevel0SlowdownWritesTrigger(4 * MESSAGE_RUNS)
        .setLevel0StopWritesTrigger(6 * MESSAGE_RUNS);
    database =
        own(new DBOptions())
            .setCreateIfMissing(true)
            .setCreateMissingColumnFamilies(true)
            .setParanoidChecks(true)
            .setWalRecoveryMode(WALRecoveryMode.PointInTimeRecovery)
            .setWriteBufferManager(buffers)
            .setMaxTotalWalSize(options.walBytes())
            .setMaxBackgroundJobs(BACKGROUND_JOBS)
            .setBytesPerSync(MIB)
            .setStatsDumpPeriodSec(0)
            .setStatsPersistPeriodSec(0)
            .setKeepLogFileNum(2)
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL);
    synced = own(new WriteOptions()).setSync(true);
    written = own(new WriteOptions());
    reading = own(new ReadOptions());
    uncachedReading = own(new ReadOptions()).setFillCache(false).setVerifyChecksums(true);
  }

  DBOptions database() {
    return database;
  }

  ColumnFamilyOptions of(StoreFamily family) {
    return switch (family) {
      case STORE -> counters;
      case BODIES -> bodies;
      default -> family.pointReads() ? points : ranges;
    };
  }

  ColumnFamilyOptions ofBucket() {
    return messages;
  }

  WriteOptions writing(boolean sync) {
    return sync ? synced : written;
  }

  ReadOptions reading() {
    return reading;
  }

  /** Returns the options for reads that should not evict other data from the cache. */
  ReadOptions uncachedReading() {
    return uncachedReading;
  }

  /** Returns the bytes in the block cache, including memtables. */
  long cacheBytes() {
    return cache.getUsage();
  }

  boolean isClosed() {
    return owned.stream().noneMatch(AbstractImmutableNativeReference::isOwningHandle);
  }

  @Override
  public void close() {
    owned.reversed().forEach(AbstractImmutableNativeReference::close);
  }

  private ColumnFamilyOptions family(RocksDbOptions options) {
    return own(new ColumnFamilyOptions())
        .setWriteBufferSize(Math.min(MEMORY_TABLE_BYTES, options.writeBufferBytes()))
        .setArenaBlockSize(ARENA_BLOCK_BYTES)
        .setCompressionType(CompressionType.LZ4_COMPRESSION);
  }

  private BlockBasedTableConfig table() {
    return new BlockBasedTableConfig()
        .setBlockCache(cache)
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinL0FilterAndIndexBlocksInCache(true);
  }

  private static ColumnFamilyOptions withBlobs(ColumnFamilyOptions options) {
    return options
        .setEnableBlobFiles(true)
        .setMinBlobSize(BLOB_BYTES)
        .setBlobCompressionType(CompressionType.LZ4_COMPRESSION);
  }

  private <T extends AbstractImmutableNativeReference> T own(T object) {
    owned.add(object);
    return object;
  }
}
