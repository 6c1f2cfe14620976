package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The maintenance operations of an open store. Thread-safe. */
record RocksDbMaintenance(
    RocksDbDatabase database,
    GroupCommitter committer,
    RocksDbBatchSubmitter submitter,
    RocksDbAdmissionControl admission,
    RocksDbDiskPressure pressure,
    BucketRetention retention,
    StallLog stallLog)
    implements Maintenance {

  @Override
  public void retain() {
    admission.checkOpen();
    retention.run();
  }

  @Override
  public Registration readBy(QueueReaders readers) {
    return retention.readers().register(readers);
  }

  @Override
  public Optional<RetentionClock> clock() {
    return Optional.of(retention.clock());
  }

  /** Runs retention, unless a failure has made the store read-only. */
  void retainIfWritable() {
    if (admission.failure().isEmpty()) {
      retain();
    }
  }

  @Override
  public void checkpoint() {
    admission.checkOpen();
    database.flush();
  }

  @Override
  public Verification verify() {
    admission.checkOpen();
    database.verifyFiles();
    long[] statistics = new long[2];
    for (MessageBucket bucket : database.buckets()) {
      database.scanUncached(
          bucket,
          new byte[] {RocksDbKeys.MESSAGE},
          (key, value) -> {
            admission.checkOpen();
            if (key[0] != RocksDbKeys.MESSAGE) {
              return false;
            }
            check(bucket, key, value);
            statistics[0]++;
            statistics[1] += value.length;
            return true;
          });
    }
    return new Verification(statistics[0], statistics[1]);
  }

  @Override
  public StorageUsage usage() {
    admission.checkOpen();
    return pressure.use().usage(database.fileBytes());
  }

  @Override
  public Map<String, Long> statistics() {
    admission.checkOpen();
    Map<String, Long> statistics = new HashMap<>(database.statistics());
    long messages = 0;
    long bytes = 0;
    for (MessageBucket bucket : database.buckets()) {
      messages += bucket.stats().messages();
      bytes += bucket.stats().bytes();
    }
    statistics.put("messages", messages);
    statistics.put("messages-bytes", bytes);
    statistics.put("holds", HoldWriter.counts(database).values().stream().mapToLong(n -> n).sum());
    statistics.put("groups", committer.counters().groups());
    statistics.put("syncs", committer.counters().syncs());
    statistics.put("batches", committer.counters().batches());
    statistics.put("pending-bytes", submitter.pendingBytes());
    usage().addTo(statistics);
    return statistics;
  }

  @Override
  public Optional<StallLog> stalls() {
    return Optional.of(stallLog);
  }

  @Override
  public StorageHealth health() {
    return admission.health();
  }

  /**
   * Verifies a message's offset and the checksum of its body. RocksDB has already verified its own
   * block checksums.
   */
  private static void check(MessageBucket bucket, byte[] key, byte[] value) {
    String description =
        "message " + RocksDbKeys.offsetOfMessage(key) + " in bucket " + bucket.ordinal();
    try {
      Message message = Message.wrap(ByteBuffer.wrap(value));
      boolean isRight =
          message.queueOffset() == RocksDbKeys.offsetOfMessage(key)
              && message.bodyCrc() == Message.crcOf(message.body());
      if (!isRight) {
        throw new StorageException.Corrupt(description + " does not match its checksum");
      }
    } catch (IllegalArgumentException e) {
      throw new StorageException.Corrupt(description + " is not a valid message", e);
    }
  }
}
