package io.escrowmq.spring;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A message that a listener receives. The listener method may take it in addition to the payload.
 * Not thread-safe.
 */
public interface IncomingMessage {

  /**
   * Returns the message id, which is the same in every delivery and equals the sender's {@link
   * SendReceipt#messageId}.
   */
  String id();

  /** Returns the topic. */
  String topic();

  /** Returns the payload bytes. */
  byte[] body();

  /** See {@link OutgoingMessage#tag}. */
  Optional<String> tag();

  /** See {@link OutgoingMessage#keys}. */
  List<String> keys();

  /** See {@link OutgoingMessage#orderingKey}. */
  Optional<String> orderingKey();

  /** See {@link OutgoingMessage#priority}. */
  OptionalInt priority();

  /** Returns the name of the broker that has the {@link #queue}. */
  String broker();

  /**
   * Returns the number of the queue from which this delivery was read. The retries of an unordered
   * listener, and resent dead letters, are read from a queue of the group's retry topic.
   */
  int queue();

  /** Returns the offset of this delivery in its {@link #queue}. */
  long offset();

  /** Returns the class name of the exception that made this message a dead letter, if recorded. */
  Optional<String> exceptionClass();

  /** Returns the message of that exception, in one line of at most 1,000 characters. */
  Optional<String> exceptionMessage();

  /** Returns a header that the sender or a server has set. */
  Optional<String> header(String name);

  /** Returns the number of this delivery to the group, starting at 1. */
  int attempt();

  /** Returns the send time, by the sender's clock. */
  Instant sentAt();
}
