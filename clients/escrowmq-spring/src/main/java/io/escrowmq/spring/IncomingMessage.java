package io.escrowmq.spring;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.spring.internal.messages.MessageContent;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A message that a listener receives. The listener method may take it in addition to the payload.
 * Not thread-safe.
 */
public final class IncomingMessage implements ReceivedMessage {

  private final Received message;
  private final MessageContent content;

  /** Wraps a received message. Not part of the API. */
  public IncomingMessage(MessageContent content) {
    this.message = content.received();
    this.content = content;
  }

  /**
   * Returns the message id, which is the same in every delivery and equals the sender's {@link
   * SendReceipt#messageId}.
   */
  public String id() {
    return message.id();
  }

  /** Returns the topic. */
  public String topic() {
    return content.topic();
  }

  /** Returns the payload bytes. */
  public byte[] body() {
    return content.body();
  }

  /** See {@link OutgoingMessage#tag}. */
  public Optional<String> tag() {
    return header(PropertyCodec.TAG);
  }

  /** See {@link OutgoingMessage#keys}. */
  public List<String> keys() {
    return message.keys();
  }

  /** See {@link OutgoingMessage#orderingKey}. */
  public Optional<String> orderingKey() {
    return header(PropertyCodec.ORDERING_KEY);
  }

  /** See {@link OutgoingMessage#priority}. */
  public OptionalInt priority() {
    return PropertyCodec.priority(header(PropertyCodec.PRIORITY).orElse(""));
  }

  /** Returns the name of the broker that has the {@link #queue}. */
  public String broker() {
    return Wire.broker(message).orElse("");
  }

  /**
   * Returns the number of the queue from which this delivery was read. The retries of an unordered
   * listener, and resent dead letters, are read from a queue of the group's retry topic.
   */
  public int queue() {
    return message.queue();
  }

  /** Returns the offset of this delivery in its {@link #queue}. */
  public long offset() {
    return message.offset();
  }

  /** Returns the class name of the exception that made this message a dead letter, if recorded. */
  public Optional<String> exceptionClass() {
    return message.exceptionClass();
  }

  /** Returns the message of that exception, in one line of at most 1,000 characters. */
  public Optional<String> exceptionMessage() {
    return message.exceptionMessage();
  }

  /** Returns a header that the sender or a server has set. */
  public Optional<String> header(String name) {
    return content.header(name);
  }

  /** Returns the number of this delivery to the group, starting at 1. */
  public int attempt() {
    return message.attempt();
  }

  /** Returns the send time, by the sender's clock. */
  public Instant sentAt() {
    return message.sentAt();
  }

  /** Returns the modifiable parts. Not part of the API. */
  @Override
  public MessageContent content() {
    return content;
  }

  @Override
  public String toString() {
    return message.toString();
  }
}
