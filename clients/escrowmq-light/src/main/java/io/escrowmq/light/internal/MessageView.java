package io.escrowmq.light.internal;

/**
 * A delivered message: a {@link StoredMessage}, or an entry of a record batch, which is unpacked
 * only as far as it is read. Immutable.
 */
public interface MessageView {

  String topic();

  int queue();

  long offset();

  long bornMs();

  /** Returns the number of previous deliveries to the group. */
  int earlierAttempts();

  /** Returns the properties in the wire format. */
  String properties();

  /** Returns the ordering key, or an empty string. */
  default String orderingKey() {
    return PropertyCodec.find(properties(), PropertyCodec.ORDERING_KEY).orElse("");
  }

  /** Whether the sender expects a reply. */
  default boolean isRequest() {
    return PropertyCodec.find(properties(), PropertyCodec.REPLY_TO).isPresent();
  }

  /**
   * Returns a copy of the body, decompressed if necessary.
   *
   * @throws IllegalStateException if the body cannot be decompressed
   */
  byte[] copyBody();

  /** Returns the message as a broker delivers it outside a record batch. */
  StoredMessage stored();
}
