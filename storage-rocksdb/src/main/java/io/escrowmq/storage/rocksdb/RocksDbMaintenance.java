package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.DiskUse;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The maintenance operations of an open store. Thread-safe.
 */
record RocksDbMaintenance(
    Database database,
    Committer committer,
    Intake intake,
    AdmissionControl admission,
    DiskPressure pressure,
    Retention retention)
    implements Maintenance {

  private static final Logger LOG = LoggerFactory.getLogger(RocksDbMaintenance.class);

  @Override
  public void retain() {
    admission.checkOpen();
    retention.run();
  }

  @Override
  public Registration readBy(QueueReaders readers) {
    return retention.readers().tell(readers);
  }

  @Override
  public Optional<RetentionClock> clock() {
    return Optional.of(retention.clock());
  }

  /**
   * Runs {@link #retain()} as a background task: a failure is logged, and the next run retries.
   */
  void retainQuietly() {
    try {
      if (admission.failure().isEmpty()) {
        retain();
      }
    } catch (StorageException.Closed e) {
      LOG.debug("retention stopped: the store is closing");
    } catch (RuntimeException e) {
      LOG.warn("retention failed and will be retried", e);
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
    long[] figures = new long[2];
    for (Bucket bucket : database.buckets()) {
      database.scanUncached(
          bucket,
          new byte[] {Keys.MESSAGE},
          (key, value) -> {
            admission.checkOpen();
            if (key[0] != Keys.MESSAGE) {
              return false;
            }
            check(bucket, key, value);
            figures[0]++;
            figures[1] += value.length;
            return true;
          });
    }
    return new Verification(figures[0], figures[1]);
  }

  @Override
  public Map<String, Long> statistics() {
    admission.checkOpen();
    Map<String, Long> figures = new HashMap<>(database.statistics());
    long messages = 0;
    long bytes = 0;
    for (Bucket bucket : database.buckets()) {
      messages += bucket.figures().messages();
      bytes += bucket.figures().bytes();
    }
    figures.put("used-bytes", figures.getOrDefault("files-bytes", 0L));
    figures.put("messages", messages);
    figures.put("messages-bytes", bytes);
    figures.put("holds", Holds.counts(database).values().stream().mapToLong(n -> n).sum());
    figures.put("groups", committer.counters().groups());
    figures.put("syncs", committer.counters().syncs());
    figures.put("batches", committer.counters().batches());
    figures.put("pending-bytes", intake.pendingBytes());
    DiskUse disk = pressure.use();
    figures.put("disk-used-percent", (long) disk.percent());
    if (disk.totalBytes() > 0) {
      figures.put("free-bytes", disk.usableBytes());
    }
    return figures;
  }

  @Override
  public StorageHealth health() {
    return admission.health();
  }

  /**
   * RocksDB has verified its blocks; this method verifies the checksum of the body that the client sent.
   */
  private static void check(Bucket bucket, byte[] key, byte[] value) {
    String what = "message " + Keys.offsetOfMessage(key) + " in bucket " + bucket.ordinal();
    try {
      Message message = Message.wrap(ByteBuffer.wrap(value));
      boolean isRight =
          message.queueOffset() == Keys.offsetOfMessage(key)
              && message.bodyCrc() == Message.crcOf(message.body());
      if (!isRight) {
        throw new StorageException.Corrupt(what + " does not match its checksum");
      }
    } catch (IllegalArgumentException e) {
      throw new StorageException.Corrupt(what + " is not a message", e);
    }
  }
}
