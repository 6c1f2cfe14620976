package io.escrowmq.inbox;

/**
 * Thrown if a message has the key of a message that the group has already processed, but different
 * content. The message is not a duplicate, and it was not processed. This happens when a producer
 * sends one {@code Message} object several times, which gives all of those messages the same id.
 */
public final class ReusedKeyException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  ReusedKeyException(String group, String messageKey) {
    super(
        ("the group %s has already processed a message with the key %s and different"
                + " content; this message was not processed. Use a business key, such as the"
                + " payment's number: message ids repeat if a producer sends one Message object"
                + " several times")
            .formatted(group, messageKey));
  }
}
