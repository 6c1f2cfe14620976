package io.escrowmq.protocol.grpc;

import io.escrowmq.spi.storage.Message;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/**
 * A streamed response: a first part, one part per message, and a last part, even if there are no
 * messages.
 */
final class MessageResponseStream<A> implements StreamingCalls.ResponseParts<A> {

  private final A first;
  private final Iterator<Message> messages;
  private final Function<Message, A> middle;
  private final A last;
  private final Runnable closing;
  private final long bytes;
  private boolean begun;
  private boolean ended;

  /**
   * Creates the response.
   *
   * @param middle creates the part for a message
   * @param closing releases the messages
   */
  MessageResponseStream(
      A first, List<Message> messages, Function<Message, A> middle, A last, Runnable closing) {
    this.first = first;
    this.messages = messages.iterator();
    this.middle = middle;
    this.last = last;
    this.closing = closing;
    this.bytes = messages.stream().mapToLong(Message::size).sum();
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public boolean hasNext() {
    return !ended;
  }

  @Override
  public A next() {
    if (!begun) {
      begun = true;
      return first;
    }
    if (messages.hasNext()) {
      return middle.apply(messages.next());
    }
    ended = true;
    return last;
  }

  @Override
  public void close() {
    closing.run();
  }
}
