package io.escrowmq.spi.protocol.testkit;

/** The kinds of message that the kit sends between all protocols. */
public enum MessageKind {
  /** A message with a topic and a short body of arbitrary bytes. */
  PLAIN,
  /** A message whose body is large enough for some clients to compress it. */
  LONG,
  /**
   * A message with a tag, keys and properties in several writing systems, such as Chinese and
   * Arabic.
   */
  DESCRIBED,
  /** A message with an ordering key. */
  ORDERED,
  /** A message with a delivery time. */
  DELAYED,
  /** Several messages in one request. */
  BATCHED,
  /**
   * A half message with a tag, keys and properties, which becomes visible when its transaction
   * commits.
   */
  TRANSACTIONAL
}
