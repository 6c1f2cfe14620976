package io.escrowmq.spi.storage;

import java.util.List;
import java.util.Optional;

/**
 * The result of a read. The messages' bytes are valid until {@link #close()}; use {@link
 * Message#copy()} to keep a message longer. Not thread-safe.
 */
public interface MessageBatch extends AutoCloseable {

  /** The messages in offset order, stamped with offset, position and store time. */
  List<Message> messages();

  /** The queue's bounds at the time of the read. */
  QueueBounds bounds();

  /**
   * Returns the location of a message's bytes, if a file has the same bytes and the range stays
   * valid until {@link #close()}.
   *
   * @param index the index in {@link #messages()}
   */
  default Optional<FileRange> fileRange(int index) {
    return Optional.empty();
  }

  /** Releases the bytes. Idempotent. */
  @Override
  void close();

  /** Wraps messages that are on the Java heap. Closing the batch does nothing. */
  static MessageBatch owned(List<Message> messages, QueueBounds bounds) {
    return new OwnedMessageBatch(List.copyOf(messages), bounds);
  }
}
