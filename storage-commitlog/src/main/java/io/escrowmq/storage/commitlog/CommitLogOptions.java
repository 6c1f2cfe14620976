package io.escrowmq.storage.commitlog;

import io.escrowmq.rocksdb.files.FileStoreOptions;
import io.escrowmq.spi.storage.OptionReader;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.engine.HeapScaling;
import io.escrowmq.storage.commitlog.coldread.ColdReadLoader;
import io.escrowmq.storage.commitlog.log.DirectIoMode;
import io.escrowmq.storage.commitlog.log.DiskPressure;
import io.escrowmq.storage.commitlog.log.SegmentOptions;
import java.util.List;
import java.util.Map;

/**
 * The parsed settings of the commitlog engine. The {@link StorageOption} constants document each
 * setting.
 */
record CommitLogOptions(
    int ringBytes,
    long segmentBytes,
    long firstSegmentBytes,
    int groupBytes,
    long checkpointLogBytes,
    long checkpointIntervalMs,
    long retentionIntervalMs,
    ColdReadLoader.Limits coldReads,
    DiskPressure.Limits disk,
    SegmentOptions segmentFiles) {

  private static final long MIB = 1024 * 1024;
  private static final long DEFAULT_SEGMENT_BYTES = 256 * MIB;
  private static final long DEFAULT_SPARE_BYTES = 1024 * MIB;
  private static final long DEFAULT_RING_BYTES = 64 * MIB;

  // The default segment size and spare space are capped at the store's size limit divided by these
  // numbers.
  private static final int SEGMENT_DIVISOR = 32;
  private static final int SPARE_DIVISOR = 16;

  // A group contains only the writes that are waiting, so a high limit delays nothing under a light
  // load.
  private static final int GROUPS_PER_RING = 8;
  private static final long MAX_DEFAULT_GROUP_BYTES = 8 * MIB;

  private static final long MAX_DEFAULT_COLD_READ_RATE = 512 * MIB;
  private static final long MIN_DEFAULT_COLD_READ_CACHE = 128 * MIB;

  private static final StorageOption SEGMENT =
      StorageOption.size(
          "segment-bytes",
          DEFAULT_SEGMENT_BYTES,
          "Maximum size of a segment file. The default shrinks with retention.max-bytes.");
  private static final StorageOption FIRST_SEGMENT =
      StorageOption.size(
          "first-segment-bytes",
          16 * MIB,
          "Size of a new store's first segment file. Each further one is twice as large.");
  private static final StorageOption SPARE =
      StorageOption.size(
          "spare-bytes",
          DEFAULT_SPARE_BYTES,
          "Disk space for expired segment files that are kept to be overwritten; 0 deletes them at once. The default shrinks with retention.max-bytes.");
  private static final StorageOption DIRECT_IO =
      StorageOption.onOff(
          "direct-io",
          false,
          "Writes the log past the page cache. Saves processor time at high rates; consumers that lag by more than direct-io-cache-bytes read from the device.");
  private static final StorageOption DIRECT_IO_CACHE =
      StorageOption.size(
          "direct-io-cache-bytes",
          64 * MIB,
          "With direct-io, memory outside the heap from which the newest messages are read; 1 MB to 1 GB.");
  private static final StorageOption RING =
      StorageOption.size(
          "ring-bytes",
          DEFAULT_RING_BYTES,
          "Memory for writes that wait to be written to disk; a power of two, 1 MB to 1 GB."
              + " The default shrinks with a heap below 512 MB.");
  private static final StorageOption GROUP =
      StorageOption.size(
          "group-bytes",
          MIB,
          "Maximum number of bytes written before one sync. If it is not set, the limit grows to an eighth of ring-bytes, at most 8 MB.");
  private static final StorageOption CHECKPOINT_LOG =
      StorageOption.size(
          "checkpoint-log-bytes",
          256 * MIB,
          "Maximum number of log bytes between two checkpoints; limits the work of a restart.");
  private static final StorageOption CHECKPOINT_INTERVAL =
      StorageOption.number(
          "checkpoint-interval-ms",
          60_000,
          "Maximum time between two checkpoints while the store changes, in milliseconds.");
  private static final StorageOption COLD_READ_RATE =
      StorageOption.size(
          "cold-read-bytes-per-second",
          64 * MIB,
          "While producers are sending, consumers read a backlog from disk at most this much"
              + " faster than the log is written; 0 for no limit. If it is not set, the rate grows up to eightfold while syncs stay fast.");
  private static final StorageOption COLD_READ_CACHE =
      StorageOption.size(
          "cold-read-cache-bytes",
          1024 * MIB,
          "How much of a backlog that was read from disk stays in the page cache; 16 MB to 64 GB. If it is not set, more than 128 MB stay only once data is read repeatedly.");
  private static final StorageOption DISK_REFUSE =
      StorageOption.number(
          "disk-refuse-segment-percent",
          90,
          "Disk use in percent at which sends are refused; reads, decisions and offset"
              + " commits continue.");

  /** All options, in the order of the reference page. */
  static final List<StorageOption> ALL =
      List.of(
          SEGMENT,
          FIRST_SEGMENT,
          SPARE,
          DIRECT_IO,
          DIRECT_IO_CACHE,
          RING,
          GROUP,
          CHECKPOINT_LOG,
          CHECKPOINT_INTERVAL,
          COLD_READ_RATE,
          COLD_READ_CACHE,
          FileStoreOptions.RETENTION_INTERVAL,
          FileStoreOptions.DISK_EXPIRE,
          DISK_REFUSE,
          FileStoreOptions.DISK_READ_ONLY);

  /** Parses a store's options. An unknown key or an invalid value is an illegal argument. */
  static CommitLogOptions of(Map<String, String> options, RetentionPolicy retention) {
    OptionReader reader = new OptionReader("commitlog", options);

    long firstBytes = reader.number(FIRST_SEGMENT, 64 * 1024, 4096 * MIB);
    long defaultSegmentBytes =
        Math.min(
            DEFAULT_SEGMENT_BYTES, Math.max(firstBytes, retention.maxBytes() / SEGMENT_DIVISOR));
    long segmentBytes = reader.number(SEGMENT.key(), defaultSegmentBytes, 64 * 1024, 4096 * MIB);
    long ringBytes =
        reader.number(RING.key(), HeapScaling.scale(DEFAULT_RING_BYTES), MIB, 1024 * MIB);
    if (Long.bitCount(ringBytes) != 1) {
      reader.refuse(RING.key(), "must be a power of two, got " + OptionReader.size(ringBytes));
    }
    CommitLogOptions read =
        new CommitLogOptions(
            (int) ringBytes,
            pages(segmentBytes),
            pages(Math.min(firstBytes, segmentBytes)),
            (int)
                reader.number(
                    GROUP.key(),
                    Math.clamp(ringBytes / GROUPS_PER_RING, MIB, MAX_DEFAULT_GROUP_BYTES),
                    4096,
                    64 * MIB),
            reader.number(CHECKPOINT_LOG, 64 * 1024, Long.MAX_VALUE),
            reader.number(CHECKPOINT_INTERVAL, 1, Long.MAX_VALUE),
            reader.number(FileStoreOptions.RETENTION_INTERVAL, 0, Long.MAX_VALUE),
            coldReads(reader),
            new DiskPressure.Limits(
                reader.integer(FileStoreOptions.DISK_EXPIRE, 1, 101),
                reader.integer(DISK_REFUSE, 1, 101),
                reader.integer(FileStoreOptions.DISK_READ_ONLY, 1, 101)),
            segmentFiles(reader, pages(segmentBytes), retention));
    reader.check();
    return read;
  }

  /**
   * Returns the length of log that a group can span. The last write of a group can be as large as
   * the limit, and the previous process may have had a larger default.
   */
  long groupSpanBytes() {
    return 2 * Math.max(groupBytes, MAX_DEFAULT_GROUP_BYTES);
  }

  private static ColdReadLoader.Limits coldReads(OptionReader reader) {
    long rate = reader.number(COLD_READ_RATE, 0, Long.MAX_VALUE);
    if (rate > 0 && rate < MIB) {
      reader.refuse(
          COLD_READ_RATE.key(), "must be 0 or at least 1MB, got " + OptionReader.size(rate));
    }
    long maxRate =
        reader.number(COLD_READ_RATE.key(), MAX_DEFAULT_COLD_READ_RATE, 0, Long.MAX_VALUE);
    return new ColdReadLoader.Limits(
        rate,
        maxRate,
        reader.number(COLD_READ_CACHE.key(), MIN_DEFAULT_COLD_READ_CACHE, 16 * MIB, 65_536 * MIB),
        reader.number(COLD_READ_CACHE, 16 * MIB, 65_536 * MIB));
  }

  private static SegmentOptions segmentFiles(
      OptionReader reader, long segmentBytes, RetentionPolicy retention) {
    DirectIoMode directIo = directIo(reader);
    long defaultSpareBytes =
        Math.min(DEFAULT_SPARE_BYTES, Math.max(segmentBytes, retention.maxBytes() / SPARE_DIVISOR));
    return new SegmentOptions(
        segmentBytes,
        reader.number(SPARE.key(), defaultSpareBytes, 0, Long.MAX_VALUE),
        directIo,
        pages(reader.number(DIRECT_IO_CACHE, MIB, 1024 * MIB)));
  }

  private static DirectIoMode directIo(OptionReader reader) {
    if (reader.flag(DIRECT_IO)) {
      return DirectIoMode.ALL_WRITES;
    }
    return reader.text(DIRECT_IO.key(), "").isEmpty()
        ? DirectIoMode.LARGE_REPLICA_WRITES
        : DirectIoMode.OFF;
  }

  private static long pages(long bytes) {
    return (bytes + 4095) & -4096;
  }
}
