package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import java.util.List;
import java.util.Set;

/**
 * The response to a pull. Must be closed after the messages have been encoded.
 *
 * @param messages the messages that passed the filter, in offset order; the bytes are valid until
 *     the response is closed
 * @param nextOffset the offset for the next pull
 * @param bounds the bounds of the queue
 * @param source the batch that backs the messages' bytes
 */
public record PullAnswer(
    Status status,
    List<Message> messages,
    long nextOffset,
    QueueBounds bounds,
    MessageBatch source,
    Set<Flag> flags)
    implements AutoCloseable {

  public PullAnswer(
      Status status,
      List<Message> messages,
      long nextOffset,
      QueueBounds bounds,
      MessageBatch source) {
    this(status, messages, nextOffset, bounds, source, Set.of());
  }

  /** A fact for a consumer that sends progress reports. */
  public enum Flag {
    /** The messages lie below the requested offset, and are leased to the reader. */
    LEASED,
    /** The messages were unfinished in several crashes, so each must run alone. */
    ALONE,
    /** Messages before the next offset wait on the broker for their keys. */
    RECORDED,
    /** The reader has lost the queue. */
    REVOKED
  }

  /** The result of a pull. */
  public enum Status {
    FOUND,
    /** No message at or after the offset arrived within the wait time. */
    NOTHING_NEW,
    /**
     * Messages were read, but none passed the filter. Pull again from the next offset immediately.
     */
    NONE_MATCHED,
    /** The offset is out of range. Continue from the next offset. */
    OFFSET_MOVED
  }

  @Override
  public void close() {
    source.close();
  }
}
