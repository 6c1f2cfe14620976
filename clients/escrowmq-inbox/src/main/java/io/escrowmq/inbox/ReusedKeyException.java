package io.escrowmq.inbox;

/**
 * A message has the key of one that the group has worked on, and other content: it is no duplicate,
 * and nothing was done for it. Happens where a producer sends one {@code Message} object several
 * times, which gives all of them the same message id.
 */
public final class ReusedKeyException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  ReusedKeyException(String group, String messageKey) {
    super(
        ("the group %s has worked on a message with the key %s and other content; nothing"
                + " was done for this one. Use a key of the business, such as the payment's number:"
                + " message ids repeat if a producer sends one Message object several times")
            .formatted(group, messageKey));
  }
}
