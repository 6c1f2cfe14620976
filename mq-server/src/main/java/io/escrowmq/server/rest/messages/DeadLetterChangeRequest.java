package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.MessageLossGuard;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to resend, move or purge dead letters, with either {@code messages} or {@code all}.
 *
 * @param messages the queues and offsets of up to 1000 dead letters
 * @param all a filter, as in the list of dead letters
 * @param preview true to report the effect without changing anything
 * @param expected the number of dead letters that the caller saw; if there are more, nothing is
 *     changed. A purge of {@code all} needs this number or a cursor
 * @param again true to include dead letters that were already resent; not for a purge, which always
 *     includes them
 * @param superseded true to include messages of compacted topics whose key has a newer value or was
 *     deleted; only for a resend
 * @param handled true to include dead letters that a dead-letter handler has consumed or has yet to
 *     finish; not for a purge, which always includes them
 * @param targetTopic the topic that receives the messages; only for a move
 * @param reason the reason, for the audit log
 * @param cursor the {@code previewCursor} or {@code nextCursor} of the previous response; only with
 *     {@code all}
 */
record DeadLetterChangeRequest(
    @Nullable List<Position> messages,
    @Nullable Selection all,
    @Nullable Boolean preview,
    @Nullable Long expected,
    @Nullable Boolean again,
    @Nullable Boolean superseded,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean handled,
    @Nullable String targetTopic,
    @Nullable String reason,
    @Nullable String cursor) {

  /**
   * The position of a dead letter.
   *
   * @param broker as in the list of a cluster; needed only if several brokers have this position
   */
  record Position(@Nullable Integer queue, @Nullable Long offset, @Nullable String broker) {}

  /** The filter for the group's dead letters, as in the list of dead letters. */
  record Selection(
      @Nullable String topic,
      @Nullable String search,
      @Nullable String error,
      @Nullable String from,
      @Nullable String to) {}

  boolean previews() {
    return Boolean.TRUE.equals(preview);
  }

  DeadLetterChangeRequest withMessages(List<Position> positions) {
    return new DeadLetterChangeRequest(
        positions, all, preview, expected, again, superseded, handled, targetTopic, reason, cursor);
  }

  /** Returns the part of this request for one of several brokers. */
  DeadLetterChangeRequest forBroker(
      boolean asPreview, @Nullable Long ownExpected, @Nullable String ownCursor) {
    return new DeadLetterChangeRequest(
        messages,
        all,
        asPreview,
        ownExpected,
        again,
        superseded,
        handled,
        targetTopic,
        reason,
        ownCursor);
  }

  /** Rejects the request if it would change more dead letters than the caller saw. */
  void requireExpected(long count) {
    if (expected != null && count > expected) {
      throw ApiException.conflict(
          "MORE_THAN_EXPECTED",
          "There are %s dead letters now, more than the expected %s; nothing was changed"
              .formatted(count, expected),
          "Run the preview again, and send the new number.");
    }
  }

  /** Checks the preview of a filter. Only a purge, which has no recipient, loses the messages. */
  void requireConfirmed(DeadLetterChangeResult preview) {
    requireExpected(preview.count());
    if (preview.to() == null && !previews()) {
      MessageLossGuard.require(expected, preview.count(), "dead letters");
    }
  }

  /** Rejects a member that the route would ignore. */
  static void requireAbsent(String name, @Nullable Object value) {
    if (value != null) {
      throw MessageRequestValidator.invalid("This route does not take '" + name + "'");
    }
  }
}
