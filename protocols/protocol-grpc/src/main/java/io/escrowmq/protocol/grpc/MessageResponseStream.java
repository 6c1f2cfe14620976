package io.escrowmq.protocol.grpc;

import io.escrowmq.spi.storage.Message;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/**
 * A streamed response: a first part, one part per message, and a last part. The first and last
 * parts are sent even if there are no messages.
 */
final class MessageResponseStream<A> {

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

  /** Returns the memory that the response holds until it is closed. */
  long bytes() {
    return bytes;
  }

  boolean hasNext() {
    return !ended;
  }

  A next() {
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

  /** Releases the messages. Call when all parts are sent, or the client has cancelled the call. */
  void close() {
    closing.run();
  }
}
