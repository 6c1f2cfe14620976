package io.escrowmq.server.rest;

import org.jspecify.annotations.Nullable;

/**
 * Ensures that a change loses no more messages than the number that the caller saw in its preview.
 */
public final class MessageLossGuard {

  private MessageLossGuard() {}

  /** Rejects a topic change that would lose more unread messages than the caller expects. */
  public static void requireUnread(@Nullable Long expected, long unread) {
    require(expected, unread, "messages that a group has not received yet");
  }

  /**
   * Rejects a change that would lose more than the caller expects.
   *
   * @param expected the limit; null for no limit
   * @param what a description of the lost items, for example {@code unread messages}
   */
  public static void require(@Nullable Long expected, long lost, String what) {
    if (expected != null && lost > expected) {
      throw ApiException.conflict(
          "MORE_THAN_EXPECTED",
          "Nothing was changed: the request would lose %s %s, but only %s were expected"
              .formatted(lost, what, expected),
          "Run the preview again, and confirm the new number.");
    }
  }
}
