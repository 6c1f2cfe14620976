package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.rows.QueueOffsets;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.IntStream;

/**
 * Reads a bounded number of messages (a page) from all queues of a topic, and merges them in the
 * order in which they were stored. Messages are ordered by store time, and within a millisecond by
 * the sequence number that MQTT messages carry. Not thread-safe.
 */
final class QueueMerger {
  private static final int MIN_READ_MESSAGES = 16;
  private static final int ENTRY_BYTES = 200;
  private static final Comparator<QueueReader> BY_ARRIVAL =
      Comparator.<QueueReader>comparingLong(it -> it.storeTimeMs)
          .thenComparingLong(it -> it.sequence)
          .thenComparingLong(it -> it.position);

  private final DeviceLog log;
  private final TopicFeed feed;
  private final QueueOffsets until;
  private final ReadLimits limits;
  private final PriorityQueue<QueueReader> readers = new PriorityQueue<>(BY_ARRIVAL);
  private int activeQueues;

  /**
   * Prepares a read.
   *
   * @param until for each queue, the offset before which the read stops. The offsets must be a
   *     consistent cut: if they include a message, they must include every message that was stored
   *     earlier in any queue
   */
  QueueMerger(DeviceLog log, TopicFeed feed, QueueOffsets until, ReadLimits limits) {
    this.log = log;
    this.feed = feed;
    this.until = until;
    this.limits = limits;
  }

  /** The buffered messages of one queue, and the sort key of its next message. */
  private final class QueueReader {
    private final int queue;

    /**
     * For each queue, the offset after the last message taken into the page. All readers of the
     * page share this object.
     */
    private final QueueOffsets end;

    private final Deque<Message> buffer = new ArrayDeque<>(0);
    private long storeTimeMs;
    private long sequence;
    private long position;

    /**
     * Whether compaction has removed all messages between the last read offset and {@code until}.
     */
    private boolean exhausted;

    QueueReader(int queue, QueueOffsets end) {
      this.end = end;
      this.queue = queue;
    }

    MessageBatch fill(long offset) {
      int share = Math.max(MIN_READ_MESSAGES, limits.maxMessages() / activeQueues);
      int count = (int) Math.min(share, until.get(queue) - offset);
      MessageBatch batch =
          log.read(
              feed.queue(queue),
              offset,
              new ReadLimits(count, Math.max(1, limits.maxBytes() / activeQueues)));
      for (Message message : batch.messages()) {
        if (message.queueOffset() < until.get(queue)) {
          buffer.add(message);
        }
      }
      exhausted = buffer.isEmpty() && !batch.messages().isEmpty();
      if (exhausted) {
        end.set(queue, until.get(queue));
      }
      return batch;
    }

    /**
     * Returns the first offset, at or after {@code from}, that retention has not deleted, and
     * buffers messages from there.
     */
    long open(long from) {
      long offset = from;
      while (offset < until.get(queue) && buffer.isEmpty() && !exhausted) {
        long min = fill(offset).bounds().min();
        if (buffer.isEmpty() && !exhausted) {
          offset = min > offset ? min : until.get(queue);
        }
      }
      return Math.min(offset, until.get(queue));
    }

    /**
     * Buffers the next message. Returns false if the message has been deleted, or the queue is
     * exhausted.
     */
    boolean load() {
      if (buffer.isEmpty()) {
        fill(end.get(queue));
      }
      return !buffer.isEmpty();
    }

    void enqueue() {
      Message next = buffer.getFirst();
      storeTimeMs = next.storeTimeMs();
      sequence = activeQueues > 1 ? DeviceMessageCodec.sequenceOf(next) : 0;
      position = next.position();
      readers.add(this);
    }
  }

  /**
   * Reads from the given offsets, and stops when the page is full or has reached the target
   * offsets. Blocks.
   */
  TopicPageCache.Page read(QueueOffsets from, QueueOffsets target) {
    QueueOffsets end = from.copy();
    QueueOffsets first = open(from, end);
    end.advanceTo(first);
    List<TopicPageCache.Entry> entries = new ArrayList<>();
    long bytes = 0;
    boolean more = !readers.isEmpty();
    while (more && !end.hasReached(target)) {
      QueueReader reader = readers.remove();
      if (!reader.load()) {
        break;
      }
      Message message = reader.buffer.removeFirst();
      long offset = message.queueOffset();
      entries.add(
          new TopicPageCache.Entry(
              message,
              DevicePaths.pathOf(feed.level, message.tags().orElse("")),
              reader.queue,
              offset));
      bytes += message.size() + ENTRY_BYTES;
      end.set(reader.queue, offset + 1);
      more =
          entries.size() < limits.maxMessages()
              && bytes < limits.maxBytes()
              && advance(reader, offset + 1);
    }
    return new TopicPageCache.Page(feed, from.copy(), first, end, entries, bytes);
  }

  /**
   * Puts the reader back into the merge if its queue has more messages. Returns false if the page
   * must end, because no queue has more messages or this queue's next message has been deleted.
   */
  private boolean advance(QueueReader reader, long offset) {
    if (offset < until.get(reader.queue)) {
      if (!reader.load()) {
        return reader.exhausted && !readers.isEmpty();
      }
      reader.enqueue();
    }
    return !readers.isEmpty();
  }

  private QueueOffsets open(QueueOffsets from, QueueOffsets end) {
    int[] active =
        IntStream.range(0, until.queues()).filter(it -> from.get(it) < until.get(it)).toArray();
    activeQueues = active.length;
    QueueOffsets first = from.copy();
    long bytes = 0;
    for (int queue : active) {
      QueueReader reader = new QueueReader(queue, end);
      first.set(queue, reader.open(from.get(queue)));
      if (!reader.buffer.isEmpty()) {
        reader.enqueue();
        bytes += reader.buffer.stream().mapToLong(Message::size).sum();
        if (bytes > 2L * limits.maxBytes() && readers.size() > 1) {
          // Drops the buffered messages, so that memory does not grow with the number of queues.
          // They are read again when this queue is next in the merge.
          reader.buffer.clear();
        }
      }
    }
    return first;
  }
}
