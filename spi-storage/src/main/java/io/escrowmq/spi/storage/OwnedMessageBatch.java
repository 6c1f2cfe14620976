package io.escrowmq.spi.storage;

import java.util.List;

/** A batch of messages on the Java heap. */
record OwnedMessageBatch(List<Message> messages, QueueBounds bounds) implements MessageBatch {

  @Override
  public void close() {
    // Nothing to free: the messages own their bytes.
  }
}
