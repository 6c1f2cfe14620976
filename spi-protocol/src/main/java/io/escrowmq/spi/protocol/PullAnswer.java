package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import java.util.List;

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
    Status status, List<Message> messages, long nextOffset, QueueBounds bounds, MessageBatch source)
    implements AutoCloseable {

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
