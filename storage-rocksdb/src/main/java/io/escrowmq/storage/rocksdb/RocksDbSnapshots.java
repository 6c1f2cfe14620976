package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rocksdb.Checkpoint;
import org.rocksdb.RocksDBException;

/**
 * Takes snapshots of an open store as RocksDB checkpoints: hard links to the table files, and the
 * tail of the write-ahead log, which contains only complete groups.
 */
record RocksDbSnapshots(RocksDbDatabase database, RocksDbDiskPressure pressure)
    implements Snapshots.OfFiles {

  private static final String TABLE = ".sst";

  @Override
  public Set<Path> write(Path directory) throws IOException {
    database.checkOpen();
    Optional<StorageException> full = pressure.refusal();
    if (full.isPresent()) {
      // Refuses on a nearly full disk, because a checkpoint first flushes the memtables, and a
      // flush must not run out of space.
      throw full.get();
    }
    Files.createDirectories(directory);
    StoreFormat.check(directory);
    Path files = directory.resolve(RocksDbRuntime.DATABASE);
    try {
      boolean _ =
          database.withBucketLock(rocks -> {
            // Hold the bucket lock: the write-ahead log does not record creating or dropping
            // buckets.
            try (Checkpoint checkpoint = Checkpoint.create(rocks)) {
              checkpoint.createCheckpoint(files.toString());
              return true;
            }
          });
    } catch (RocksDBException e) {
      throw RocksDbFailures.reading("copying the database", e);
    }
    try (Stream<Path> all = Files.list(files)) {
      return all.filter(file -> file.toString().endsWith(TABLE)).collect(Collectors.toSet());
    }
  }
}
