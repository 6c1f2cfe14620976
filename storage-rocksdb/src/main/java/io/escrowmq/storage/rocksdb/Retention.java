package io.escrowmq.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HardLinks;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.ToldReaders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops the oldest buckets. First the minimum offsets of the queues in a bucket are raised; then the bucket's row is deleted, after which the bucket is dropped even across a crash. Holds and their messages are stored outside the buckets. One run at a time.
 */
final class Retention {

  private static final Logger LOG = LoggerFactory.getLogger(Retention.class);
  private static final int DECISIONS_PER_STEP = 1000;
  private static final int QUEUES_PER_STEP = 1000;

  private final Database database;
  private final Committer committer;
  private final Changes changes;
  private final StoreClock storeClock;
  private final RetentionClock clock;
  private final ToldReaders readers = new ToldReaders();
  private final DiskPressure pressure;
  private final Limits limits;
  private boolean stuck;

  record Limits(RetentionPolicy policy, Duration decisions) {}

  private record Member(int uid, QueueId queue, long firstOffset) {}

  Retention(
      Database database,
      Committer committer,
      Changes changes,
      RetentionClock clock,
      DiskPressure pressure,
      Limits limits) {
    this.database = database;
    this.committer = committer;
    this.changes = changes;
    this.storeClock = changes.clock();
    this.clock = clock;
    this.pressure = pressure;
    this.limits = limits;
    // A decision that expired before a restart may be restored again from another store.
    storeClock.forgetBefore(clock.storedBefore(limits.decisions()));
  }

  RetentionClock clock() {
    return clock;
  }

  ToldReaders readers() {
    return readers;
  }

  synchronized void run() {
    clock.look();
    long forgottenMs = clock.storedBefore(limits.decisions());
    storeClock.forgetBefore(forgottenMs);
    Optional<Bytes> next = Optional.of(Bytes.EMPTY);
    while (next.isPresent()) {
      Bytes from = next.get();
      next = committer.call(() -> forgetDecisions(forgottenMs, from));
    }
    List<Bucket> buckets = database.buckets();
    boolean pressed = pressure.isHigh() && !buckets.isEmpty() && mayGoEarly(buckets.getFirst());
    long oldMs = clock.storedBefore(limits.policy().maxAge());
    for (Bucket bucket : buckets) {
      if (!mayGo(bucket, oldMs, pressed)) {
        return;
      }
      pressed = false;
      drop(bucket, oldMs);
    }
  }

  /**
   * A bucket is dropped early only if all its messages have been consumed and dropping it frees space.
   */
  private boolean mayGoEarly(Bucket oldest) {
    Map<QueueId, Long> next = new HashMap<>();
    messagesIn(oldest).forEach((queue, messages) -> next.put(queue, messages.max()));
    boolean unread = !readers.haveRead(next);
    if (unread && !stuck) {
      LOG.warn(
          "the disk is nearly full, and the oldest messages are kept because not all" + " consumers have read them: free disk space, or let their consumers catch up");
    }
    stuck = unread;
    return !unread && frees(oldest);
  }

  /**
   * Returns the readable offset ranges in the oldest bucket, by queue.
   */
  private Map<QueueId, QueueBounds> messagesIn(Bucket oldest) {
    QueueReader queues = new QueueReader(database);
    Map<QueueId, QueueBounds> messages = new HashMap<>();
    Optional<Bytes> cursor = Optional.of(Bytes.wrap(Keys.queuesInBucket()));
    while (cursor.isPresent()) {
      List<Member> members = members(oldest, cursor.get().toArray());
      for (Member member : members) {
        QueueBounds all = queues.head(member.queue()).orElseThrow().bounds();
        long end = Math.min(all.max(), queues.endInBucket(member.uid(), member.firstOffset()));
        if (end > all.min()) {
          messages.put(member.queue(), new QueueBounds(all.min(), end));
        }
      }
      cursor = after(members);
    }
    return messages;
  }

  /**
   * Dropping a bucket that is hard-linked into a backup would lose its messages without freeing space.
   */
  private boolean frees(Bucket oldest) {
    try {
      for (LiveFileMetaData file : database.whole(RocksDB::getLiveFilesMetaData)) {
        Path path = Path.of(file.path(), file.fileName());
        if (Bucket.ordinalOf(new String(file.columnFamilyName(), UTF_8)) == oldest.ordinal()
            && HardLinks.isShared(path)) {
          LOG.warn(
              "the disk is nearly full, and {} is in a backup: delete old backups to free" + " its space",
              path);
          return false;
        }
      }
      return true;
    } catch (RocksDBException e) {
      throw Failures.reading("inspecting the files", e);
    } catch (IOException e) {
      throw new UncheckedIOException("inspecting the files", e);
    }
  }

  private Optional<Bytes> forgetDecisions(long beforeMs, Bytes from) throws RocksDBException {
    Optional<Bytes> next = changes.holds().forget(beforeMs, DECISIONS_PER_STEP, from);
    committer.commitTask(false);
    return next;
  }

  private boolean mayGo(Bucket bucket, long oldMs, boolean pressed) {
    if (bucket.figures().lastMs() < oldMs) {
      return true;
    }
    boolean isLast = bucket.equals(database.buckets().getLast());
    return !isLast && (pressed || totalBytes() > limits.policy().maxBytes());
  }

  private long totalBytes() {
    return database.buckets().stream().mapToLong(bucket -> bucket.figures().bytes()).sum();
  }

  private void drop(Bucket bucket, long oldMs) {
    if (!committer.call(() -> begin(bucket, oldMs))) {
      return;
    }
    Map<QueueId, QueueBounds> gone = messagesIn(bucket);
    Optional<Bytes> cursor = Optional.of(Bytes.wrap(Keys.queuesInBucket()));
    while (cursor.isPresent()) {
      byte[] from = cursor.get().toArray();
      cursor = committer.call(() -> leave(bucket, from));
    }
    committer.call(() -> finish(bucket));
    readers.forgotten(gone);
    LOG.info(
        "dropped bucket {}: {} messages, {} bytes",
        bucket.ordinal(),
        bucket.figures().messages(),
        bucket.figures().bytes());
  }

  /**
   * Stops appending to the bucket. Returns false if the bucket has meanwhile received unexpired messages.
   */
  private boolean begin(Bucket bucket, long oldMs) {
    if (changes.buckets().isActive(bucket) && !mayGo(bucket, oldMs, false)) {
      return false;
    }
    changes.buckets().retire(bucket);
    return true;
  }

  /**
   * Raises the minimum offsets of some queues past the bucket, and returns where to continue.
   */
  private Optional<Bytes> leave(Bucket bucket, byte[] from) throws RocksDBException {
    List<Member> members = members(bucket, from);
    for (Member member : members) {
      changes
          .queues()
          .leaveBucket(member.queue(), member.uid(), member.firstOffset(), bucket.ordinal());
    }
    committer.commitTask(false);
    return after(members);
  }

  private static Optional<Bytes> after(List<Member> members) {
    return members.size() < QUEUES_PER_STEP
        ? Optional.empty()
        : Optional.of(Bytes.wrap(RowKeys.after(Keys.queueInBucket(members.getLast().uid()))));
  }

  private List<Member> members(Bucket bucket, byte[] from) {
    List<Member> members = new ArrayList<>();
    database.scan(
        bucket,
        from,
        (key, value) -> {
          if (!RowKeys.startsWith(key, Keys.queuesInBucket())) {
            return false;
          }
          byte[] name = Arrays.copyOfRange(value, Long.BYTES, value.length);
          members.add(
              new Member(
                  Keys.uidOfQueueInBucket(key),
                  Keys.queueOf(name),
                  ByteBuffer.wrap(value).getLong()));
          return members.size() < QUEUES_PER_STEP;
        });
    return members;
  }

  private boolean finish(Bucket bucket) throws RocksDBException {
    changes.out().delete(database.number(Family.STORE), Keys.bucket(bucket.ordinal()));
    committer.commitTask(true);
    database.dropBucket(bucket);
    return true;
  }
}
