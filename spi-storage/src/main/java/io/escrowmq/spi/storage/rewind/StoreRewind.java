package io.escrowmq.spi.storage.rewind;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueListing;
import io.escrowmq.spi.storage.ReadLimits;
import java.time.Instant;
import java.util.Collections;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Describes a rewind: the store has lost its newest writes, for example because a lagging standby
 * database was promoted or a backup was restored. New messages reuse the offsets of the lost
 * messages. Times are milliseconds since the epoch.
 *
 * @param atMs the store time at which the engine noticed the rewind; identifies the rewind
 * @param keptUntilMs the store time of the newest write that the store still has
 * @param lostUntilMs the store time of the newest write that is known to be lost
 * @param exact whether the engine knew every lost write. Otherwise any queue may have lost more
 *     messages than {@code queues} says
 * @param queues by queue, the end of the queue after the rewind ({@code min}) and the highest end
 *     that was known before ({@code max}); the offsets in between were lost. If the rewind is not
 *     exact, every queue that has ever had a message is listed
 */
public record StoreRewind(
    long atMs,
    long keptUntilMs,
    long lostUntilMs,
    boolean exact,
    SortedMap<QueueId, QueueBounds> queues) {

  public StoreRewind {
    queues = Collections.unmodifiableSortedMap(new TreeMap<>(queues));
  }

  /**
   * Describes a restored or promoted store, which may lack any number of later messages. Blocks,
   * and reads the last message of each queue.
   *
   * @param keptUntilMs a time before which the store has all writes; 0 if none is known
   */
  public static StoreRewind atEndOf(MessageLog log, long keptUntilMs, long nowMs) {
    SortedMap<QueueId, QueueBounds> ends = new TreeMap<>();
    long newestMs = keptUntilMs;
    for (QueueId queue : QueueListing.all(log).toList()) {
      long end = log.bounds(queue).max();
      ends.put(queue, new QueueBounds(end, end));
      try (MessageBatch last = log.read(queue, end - 1, new ReadLimits(1, 1))) {
        newestMs =
            last.messages().stream().mapToLong(Message::storeTimeMs).reduce(newestMs, Math::max);
      }
    }
    return new StoreRewind(Math.max(nowMs, newestMs), newestMs, newestMs, false, ends);
  }

  /** Returns the number of messages that are known to be lost. */
  public long lostMessages() {
    return queues.values().stream().mapToLong(QueueBounds::size).sum();
  }

  /** Returns the known lost offsets of each queue that has any, as {@code first-last}. */
  public SortedMap<QueueId, String> lostOffsets() {
    SortedMap<QueueId, String> lost = new TreeMap<>();
    queues.forEach((queue, offsets) -> {
      if (offsets.size() > 0) {
        lost.put(queue, offsets.min() + "-" + (offsets.max() - 1));
      }
    });
    return lost;
  }

  /** Returns the end of the queue after the rewind, which is the first offset that is reused. */
  public long resumeOffset(QueueId queue) {
    return queues.getOrDefault(queue, QueueBounds.EMPTY).min();
  }

  /**
   * Whether a consumer may have reached the queue offset {@code position} by reading messages that
   * were lost.
   */
  public boolean mayFollowLostMessages(QueueId queue, long position) {
    QueueBounds lost = queues.getOrDefault(queue, QueueBounds.EMPTY);
    return position > lost.min() && (!exact || position <= lost.max());
  }

  /** Describes the loss in one sentence, for operators. */
  public String summary() {
    return String.format(
        Locale.ROOT,
        "the writes after %s were lost, up to %s%s, with %s messages",
        Instant.ofEpochMilli(keptUntilMs),
        Instant.ofEpochMilli(lostUntilMs),
        exact ? "" : " or later",
        describeCount());
  }

  private String describeCount() {
    long known = lostMessages();
    if (exact) {
      return Long.toString(known);
    }
    return known == 0 ? "an unknown number of" : "at least " + known;
  }
}
