package io.escrowmq.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The messages of a time range and their index, in a column family that is dropped as a whole. Only
 * the committer changes the statistics. The handle stays open until the last reader has released
 * it.
 */
final class MessageBucket {

  private static final String NAME_PREFIX = "bucket-";
  private static final int BYTES = 4 * Long.BYTES;

  private final long ordinal;
  private final ColumnFamilyHandle handle;
  private final int number;
  private final AtomicInteger references = new AtomicInteger(1);
  private volatile Stats stats;

  /**
   * The statistics of a bucket.
   *
   * @param firstMs the store time of the first message
   * @param lastMs the store time of the last message
   * @param messages the number of messages ever added
   * @param bytes their total size
   */
  record Stats(long firstMs, long lastMs, long messages, long bytes) {

    Stats with(long storeTimeMs, long moreMessages, long moreBytes) {
      long newestMs = Math.max(lastMs, storeTimeMs);
      return new Stats(firstMs, newestMs, messages + moreMessages, bytes + moreBytes);
    }

    byte[] encode() {
      return ByteBuffer.allocate(BYTES)
          .putLong(firstMs)
          .putLong(lastMs)
          .putLong(messages)
          .putLong(bytes)
          .array();
    }

    static Stats decode(byte[] value) {
      ByteBuffer row = ByteBuffer.wrap(value);
      return new Stats(row.getLong(), row.getLong(), row.getLong(), row.getLong());
    }
  }

  MessageBucket(long ordinal, ColumnFamilyHandle handle, Stats stats) {
    this.ordinal = ordinal;
    this.handle = handle;
    this.number = handle.getID();
    this.stats = stats;
  }

  static String nameOf(long ordinal) {
    return NAME_PREFIX + ordinal;
  }

  /** Returns the ordinal in a column family's name, or -1 if the family is not a bucket. */
  static long ordinalOf(String name) {
    return name.startsWith(NAME_PREFIX) ? Long.parseLong(name.substring(NAME_PREFIX.length())) : -1;
  }

  /** Returns the names of the buckets' column families; empty if there is no database. */
  static List<String> namesIn(Path directory) throws RocksDBException {
    if (!Files.exists(directory.resolve("CURRENT"))) {
      return List.of();
    }
    try (Options options = new Options()) {
      return RocksDB.listColumnFamilies(options, directory.toString()).stream()
          .map(name -> new String(name, UTF_8))
          .filter(name -> ordinalOf(name) >= 0)
          .toList();
    }
  }

  long ordinal() {
    return ordinal;
  }

  ColumnFamilyHandle handle() {
    return handle;
  }

  /** Returns the id of the bucket's family in a write batch. */
  int number() {
    return number;
  }

  Stats stats() {
    return stats;
  }

  void stats(Stats now) {
    stats = now;
  }

  /**
   * Acquires a reference that keeps the handle open. Returns false if the handle is already closed.
   */
  boolean acquire() {
    int now = references.get();
    while (now > 0) {
      if (references.compareAndSet(now, now + 1)) {
        return true;
      }
      now = references.get();
    }
    return false;
  }

  /** Releases a reference from {@link #acquire()}, or the initial one. */
  void release() {
    if (references.decrementAndGet() == 0) {
      handle.close();
    }
  }
}
