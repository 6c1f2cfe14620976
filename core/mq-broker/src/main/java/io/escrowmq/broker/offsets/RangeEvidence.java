package io.escrowmq.broker.offsets;

import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.audit.Author;

/** The way in which a group has moved over a range of offsets. */
public sealed interface RangeEvidence {

  /** The group started behind the range, or a client or tool committed past the range. */
  record Unread() implements RangeEvidence {}

  /** The group had no start position, and its first client started behind the range. */
  record BeforeStart() implements RangeEvidence {}

  /** A consumer received the messages that match this filter. */
  record Read(String expressionType, String expression) implements RangeEvidence {

    public static final Read ALL = new Read(Subscription.TAG, Subscription.ALL);

    public static Read of(Subscription subscription) {
      return new Read(subscription.expressionType(), subscription.expression());
    }
  }

  /**
   * An operator moved the group past the range.
   *
   * @param operator the user's name, or else the client's address
   */
  record Skipped(String operator, long atMs, String reason) implements RangeEvidence {

    private static final int MAX_REASON_LENGTH = 500;

    public static Skipped by(Author author, long atMs) {
      String reason = author.reason();
      return new Skipped(
          author.user().isEmpty() ? author.from() : author.user(),
          atMs,
          reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH)));
    }
  }
}
