package io.escrowmq.tables.internal;

/**
 * Refuses a message to its listener after a dead-letter handler has consumed it, or to the handler
 * after the listener has. A retry cannot succeed; see {@link HandledRows}.
 */
public final class ConflictingOutcomeException extends IllegalStateException {

  private static final long serialVersionUID = 1L;

  private ConflictingOutcomeException(String message) {
    super(message);
  }

  /** Returns the refusal for the listener. */
  public static ConflictingOutcomeException handled(String group, String messageKey) {
    return new ConflictingOutcomeException(
        ("the dead-letter handler of the group %s has already handled the message %s, and may have"
                + " refunded it. To process it nevertheless, resend its dead letter with --handled")
            .formatted(group, messageKey));
  }

  /** Returns the refusal for the handler. */
  static ConflictingOutcomeException processed(String group, String messageKey) {
    return new ConflictingOutcomeException(
        ("the message %s has taken effect in the group %s, so its dead letter was not handled."
                + " Check that the work is complete, and purge the dead letters of both groups")
            .formatted(messageKey, group));
  }
}
