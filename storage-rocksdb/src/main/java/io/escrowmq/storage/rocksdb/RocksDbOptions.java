package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.FileStoreOptions;
import io.escrowmq.spi.storage.OptionReader;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageSettings;
import java.util.List;

/**
 * The parsed settings of the RocksDB engine. The {@link StorageOption} constants document the
 * settings for operators; the others are described here.
 *
 * @param writeBufferBytes the part of the memory that memtables may use before they are flushed
 * @param walBytes the size of the write-ahead log at which memtables are flushed
 * @param bucketBytes the message bytes after which a new bucket is started
 * @param bucketMs the age at which a new bucket is started
 * @param releaseBytes the maximum message bytes that one batch may release, because a group is
 *     built on the heap
 */
record RocksDbOptions(
    long memoryBytes,
    long writeBufferBytes,
    long walBytes,
    long bucketBytes,
    long bucketMs,
    int groupBytes,
    long releaseBytes,
    long retentionIntervalMs,
    RocksDbDiskPressure.Limits disk) {

  private static final long MIB = 1024 * 1024;
  private static final long HOUR_MS = 3_600_000;
  private static final int BUCKETS_BY_AGE = 24;
  private static final int BUCKETS_BY_SIZE = 16;
  private static final int HEAP_DIVISOR = 16;
  private static final int WAL_DIVISOR = 8;
  private static final String WRITE_BUFFER = "write-buffer-bytes";
  private static final String BUCKET = "bucket-bytes";
  private static final String BUCKET_AGE = "bucket-ms";
  private static final String RELEASE = "release-bytes";
  private static final String DISK_RESERVE = "disk-reserve-bytes";

  private static final StorageOption MEMORY =
      StorageOption.size(
          "memory-bytes",
          256 * MIB,
          "Off-heap memory for the block cache and the memtables together.");
  private static final StorageOption GROUP =
      StorageOption.size("group-bytes", MIB, "Maximum number of bytes written as one group.");

  /** The options that operators can set, in the order of the reference page. */
  static final List<StorageOption> ALL =
      List.of(
          MEMORY,
          GROUP,
          FileStoreOptions.RETENTION_INTERVAL,
          FileStoreOptions.DISK_EXPIRE,
          FileStoreOptions.DISK_READ_ONLY);

  /** Parses a store's options. An unknown key or an invalid value is an illegal argument. */
  static RocksDbOptions of(StorageSettings settings) {
    OptionReader reader = new OptionReader("rocksdb", settings.options());
    long memoryBytes = reader.number(MEMORY, 8 * MIB, Long.MAX_VALUE);
    RetentionPolicy retention = settings.retention();
    RocksDbOptions read =
        new RocksDbOptions(
            memoryBytes,
            reader.number(WRITE_BUFFER, memoryBytes / 2, MIB, memoryBytes),
            Math.clamp(retention.maxBytes() / WAL_DIVISOR, 32 * MIB, 256 * MIB),
            reader.number(BUCKET, defaultBucketBytes(retention), 64 * 1024, Long.MAX_VALUE),
            reader.number(BUCKET_AGE, defaultBucketMs(retention), 1, Long.MAX_VALUE),
            (int) reader.number(GROUP, 4096, 64 * MIB),
            reader.number(RELEASE, defaultReleaseBytes(), MIB, 1024 * MIB),
            reader.number(FileStoreOptions.RETENTION_INTERVAL, 0, Long.MAX_VALUE),
            new RocksDbDiskPressure.Limits(
                reader.integer(FileStoreOptions.DISK_EXPIRE, 1, 101),
                reader.integer(FileStoreOptions.DISK_READ_ONLY, 1, 101),
                reader.number(DISK_RESERVE, 256 * MIB, 0, Long.MAX_VALUE)));
    reader.check();
    return read;
  }

  /**
   * Returns the default time span of a bucket: long enough to keep the number of column families
   * low, and short enough to stay close to the configured retention.
   */
  private static long defaultBucketMs(RetentionPolicy retention) {
    return Math.clamp(
        retention.maxAge().toMillis() / BUCKETS_BY_AGE, HOUR_MS / 6, BUCKETS_BY_AGE * HOUR_MS);
  }

  private static long defaultBucketBytes(RetentionPolicy retention) {
    return Math.clamp(retention.maxBytes() / BUCKETS_BY_SIZE, 64 * MIB, 16 * 1024 * MIB);
  }

  private static long defaultReleaseBytes() {
    return Math.clamp(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR, 32 * MIB, 512 * MIB);
  }
}
