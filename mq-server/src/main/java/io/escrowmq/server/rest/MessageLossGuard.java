package io.escrowmq.server.rest;

import org.jspecify.annotations.Nullable;

/**
 * Ensures that a change loses only the number of unfinished messages that its caller has confirmed.
 */
public final class MessageLossGuard {

  private MessageLossGuard() {}

  /**
   * Rejects a change that would lose more than the caller expects.
   *
   * @param expected the confirmed number; null confirms no loss
   * @param what a description of the lost items, for example {@code unread messages}
   */
  public static void require(@Nullable Long expected, long lost, String what) {
    if (expected == null && lost > 0) {
      throw ApiException.conflict(
          "CONFIRMATION_REQUIRED",
          "Nothing was changed: the request would lose %s %s".formatted(lost, what),
          "To accept the loss, repeat the request with 'expected' set to %s or more."
              .formatted(lost));
    }
    if (expected != null && lost > expected) {
      throw ApiException.conflict(
          "MORE_THAN_EXPECTED",
          "Nothing was changed: the request would lose %s %s, but only %s were expected"
              .formatted(lost, what, expected),
          "Run the preview again, and confirm the new number, or a higher one if it keeps growing.");
    }
  }
}
