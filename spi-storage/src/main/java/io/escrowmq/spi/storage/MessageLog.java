package io.escrowmq.spi.storage;

import java.util.List;
import java.util.Optional;

/**
 * Read access to visible messages. Thread-safe. Reads may block for I/O, so call them on virtual
 * threads and not on event loops.
 */
public interface MessageLog {

  /**
   * Reads consecutive messages of a queue, starting at the offset. For an offset within the bounds,
   * the result has at least one message regardless of its size; otherwise the result is empty. An
   * unknown queue is treated as empty.
   *
   * <p>Cost: a page, plus the returned bytes.
   */
  MessageBatch read(QueueId queue, long fromOffset, ReadLimits limits);

  /**
   * Like {@link #read}, but returns each stored record batch as its envelope. The first envelope
   * may begin before the offset, and the last one may exceed the limit of messages. The engine need
   * not verify an envelope's payload, so the final reader checks the body's checksum.
   *
   * <p>Cost: a page, plus the returned bytes.
   */
  default MessageBatch readRecordBatches(QueueId queue, long fromOffset, ReadLimits limits) {
    return read(queue, fromOffset, limits);
  }

  /**
   * Returns the first readable offset and the next offset to be assigned; (0, 0) for an unknown
   * queue.
   *
   * <p>Cost: at most a lookup. Monitoring calls this method for each queue.
   */
  QueueBounds bounds(QueueId queue);

  /**
   * The first offset whose message was stored at or after the time; the queue's end offset if there
   * is none.
   *
   * <p>Cost: a binary search of the queue, with a lookup in each step.
   */
  long offsetAt(QueueId queue, long timeMs);

  /**
   * Returns a heap copy of the visible message at a position, as reported by a write receipt.
   *
   * <p>Cost: a lookup, plus the body.
   */
  Optional<Message> at(long position);

  /**
   * Lists the queues whose next offset is not 0, in an engine-specific order.
   *
   * <p>Cost: a page.
   *
   * @param after the last queue of the previous page; empty for the first page
   */
  List<QueueId> queues(Optional<QueueId> after, int limit);

  /** Registers a listener until the registration is closed. */
  Registration onAppend(AppendListener listener);
}
