package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import java.util.List;

/**
 * The response to a pop. Must be closed after the messages have been encoded.
 *
 * @param messages in offset order within each queue, each carrying its own reconsume count; the
 *     bytes are valid until the response is closed
 * @param lease the lease of all the messages
 * @param rest the number of further messages waiting for the group, as far as the broker checked
 * @param sources the batches that back the messages' bytes
 */
public record PopAnswer(
    Status status, List<Message> messages, PopLease lease, long rest, List<MessageBatch> sources)
    implements AutoCloseable {

  public PopAnswer {
    messages = List.copyOf(messages);
    sources = List.copyOf(sources);
  }

  /** The result of a pop. */
  public enum Status {
    FOUND,
    /** No message arrived within the wait time. */
    NOTHING_NEW,
    /** No message is available, and too many requests are already waiting. */
    TOO_MANY_WAITING
  }

  @Override
  public void close() {
    sources.forEach(MessageBatch::close);
  }
}
