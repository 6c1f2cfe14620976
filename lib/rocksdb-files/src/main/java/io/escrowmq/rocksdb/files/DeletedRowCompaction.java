package io.escrowmq.rocksdb.files;

import io.escrowmq.rocksdb.files.ColumnFamilyHandles.Access;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyMetaData;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.Status;

/**
 * Frees the space of deleted rows in a store with a size limit. RocksDB compacts by the number and
 * size of files, so a few tombstones can keep hundreds of megabytes on disk. Never flushes a
 * memtable. One thread at a time.
 *
 * @param <F> the enum of the database's families
 */
public final class DeletedRowCompaction<F extends Enum<F>>
    implements BackgroundScheduler.PeriodicTask {

  public static final long POLL_INTERVAL_MS = 2_000;

  /**
   * The age at which RocksDB should move any tombstone to the last level. Its default is 30 days.
   */
  public static final long TOMBSTONE_TTL_SECONDS = 86_400;

  /**
   * Larger column families are left to RocksDB's own compactions, because a manual compaction
   * delays closing the store.
   */
  private static final long MAX_FAMILY_BYTES = 2L << 30;

  /**
   * After a compaction, one poll is skipped for each this many bytes written, which limits the
   * average write rate.
   */
  private static final long BYTES_PER_POLL = 32L << 20;

  private static final long OUTPUT_FILE_BYTES = 64L << 20;

  // A family is compacted only if the estimated space to be freed exceeds both 1/64 of the store's
  // size limit and 1/8 of the family's size.
  private static final int STORE_DIVISOR = 64;
  private static final int FAMILY_DIVISOR = 8;

  private final RocksDB database;
  private final ColumnFamilyHandles<F> handles;
  private final List<F> families;
  private final long maxStoreBytes;
  private final LongSupplier usableDiskBytes;
  private long pollsToSkip;

  public DeletedRowCompaction(
      RocksDB database,
      ColumnFamilyHandles<F> handles,
      List<F> families,
      long maxStoreBytes,
      LongSupplier usableDiskBytes) {
    this.database = database;
    this.handles = handles;
    this.families = families;
    this.maxStoreBytes = maxStoreBytes;
    this.usableDiskBytes = usableDiskBytes;
  }

  @Override
  public void run() throws IOException {
    if (pollsToSkip > 0) {
      pollsToSkip--;
      return;
    }
    for (F family : families) {
      try (Access _ = handles.enter()) {
        compactIfDue(handles.handle(family));
      } catch (RocksDBException e) {
        if (!isConflict(e)) {
          throw new IOException(
              "cannot compact the column family " + family + ": " + e.getMessage(), e);
        }
      }
    }
  }

  private void compactIfDue(ColumnFamilyHandle family) throws RocksDBException {
    ColumnFamilyMetaData metadata = database.getColumnFamilyMetaData(family);
    List<SstFileMetaData> files =
        metadata.levels().stream().flatMap(level -> level.files().stream()).toList();
    if (metadata.size() > Math.min(MAX_FAMILY_BYTES, usableDiskBytes.getAsLong() / 2)
        || files.stream().anyMatch(SstFileMetaData::beingCompacted)
        || estimateDeletedBytes(family, metadata)
            <= Math.max(maxStoreBytes / STORE_DIVISOR, metadata.size() / FAMILY_DIVISOR)) {
      return;
    }
    try (CompactionOptions options = new CompactionOptions()) {
      // Despite its name, DISABLE_COMPRESSION_OPTION selects the family's own compression.
      options
          .setCompression(CompressionType.DISABLE_COMPRESSION_OPTION)
          .setOutputFileSizeLimit(OUTPUT_FILE_BYTES);
      database.compactFiles(
          options,
          family,
          files.stream().map(SstFileMetaData::fileName).toList(),
          metadata.levels().getLast().level(),
          0,
          null);
    }
    pollsToSkip += database.getColumnFamilyMetaData(family).size() / BYTES_PER_POLL;
  }

  /**
   * Estimates the space that a compaction would free, as the larger of two estimates. One assumes
   * that each tombstone deletes a row of average size. The second assumes that each byte above the
   * last LSM level makes one byte in that level obsolete.
   */
  private long estimateDeletedBytes(ColumnFamilyHandle family, ColumnFamilyMetaData metadata)
      throws RocksDBException {
    Map<String, String> totals =
        database.getMapProperty(family, "rocksdb.aggregated-table-properties");
    long tombstones = Long.parseLong(totals.getOrDefault("num_deletions", "0"));
    if (tombstones == 0) {
      return 0;
    }
    long rows = Long.parseLong(totals.getOrDefault("num_entries", "0")) - tombstones;
    long newerBytes = metadata.size() - metadata.levels().getLast().size();
    return Math.max(newerBytes, metadata.size() * tombstones / Math.max(rows, tombstones));
  }

  /**
   * Returns whether the error means that one of RocksDB's own compactions has claimed or deleted a
   * file since the files were listed.
   */
  private static boolean isConflict(RocksDBException e) {
    Status status = e.getStatus();
    return status != null
        && (status.getCode() == Status.Code.Aborted
            || status.getCode() == Status.Code.InvalidArgument);
  }
}
