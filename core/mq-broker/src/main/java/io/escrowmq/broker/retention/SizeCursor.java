package io.escrowmq.broker.retention;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Iterates over a range of a queue, and returns each message as a span that begins where the
 * previous one ended. Blocks; not thread-safe.
 */
final class SizeCursor {

  private static final int MAX_PAGE_MESSAGES = 1024;
  private static final int MAX_PAGE_BYTES = 256 * 1024;

  private final MessageLog log;
  private final QueueId queue;
  private final long to;
  private final Deque<SizeSpan> page = new ArrayDeque<>();
  private long nextOffset;

  SizeCursor(MessageLog log, QueueId queue, long from, long to) {
    this.log = log;
    this.queue = queue;
    this.nextOffset = from;
    this.to = to;
  }

  QueueId queue() {
    return queue;
  }

  /** False at the end of the range, and if the next messages have been deleted meanwhile. */
  boolean hasNext() {
    if (page.isEmpty() && nextOffset < to) {
      readPage();
    }
    return !page.isEmpty();
  }

  /** Returns the next message without advancing. Requires {@link #hasNext}. */
  SizeSpan peek() {
    return page.getFirst();
  }

  /** Returns the next message and advances. Requires {@link #hasNext}. */
  SizeSpan next() {
    return page.removeFirst();
  }

  private void readPage() {
    ReadLimits limits =
        new ReadLimits((int) Math.min(MAX_PAGE_MESSAGES, to - nextOffset), MAX_PAGE_BYTES);
    try (MessageBatch batch = log.read(queue, nextOffset, limits)) {
      for (Message message : batch.messages()) {
        if (message.queueOffset() < to) {
          long end = message.queueOffset() + 1;
          page.add(new SizeSpan(nextOffset, end, message.storeTimeMs(), message.size()));
          nextOffset = end;
        }
      }
    }
  }
}
