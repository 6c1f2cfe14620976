package io.escrowmq.broker.filter;

import io.escrowmq.spi.storage.Message;

/** Selects the messages of a topic that match a group's subscription. Thread-safe. */
public sealed interface MessageFilter
    permits TagFilter, PropertyFilter, PathFilter, ReplayFilter, MemberFilter, RetryFilter {

  /** The treatment of a message by a read that moves a group's position. */
  enum Verdict {
    DELIVER,
    SKIP,
    /** Only another member's filter matches, so the read must not pass the message. */
    LEAVE,
    /** No filter matches, but one cannot read a number. The message becomes a dead letter. */
    UNREADABLE
  }

  /** Whether every message matches, so that no message needs to be inspected. */
  boolean matchesAll();

  /**
   * Whether the message matches the subscription. Only a {@link ReplayFilter} may throw or block.
   */
  boolean matches(Message message);

  /** Like {@link #matches}, and considers the group's other filters if this filter knows them. */
  default Verdict verdictOn(Message message) {
    return matches(message) ? Verdict.DELIVER : Verdict.SKIP;
  }

  /** Whether the group has other filters at present, so that reads may leave messages. */
  default boolean isInMixedGroup() {
    return false;
  }

  /** Returns a filter that every message matches. */
  static MessageFilter all() {
    return TagFilter.ALL;
  }
}
