package io.escrowmq.broker.filter;

import io.escrowmq.spi.storage.Message;

/** Selects the messages of a topic that match a group's subscription. Immutable and thread-safe. */
public sealed interface MessageFilter
    permits TagFilter, PropertyFilter, PathFilter, ReplayFilter, ObservedFilter {

  /** Whether every message matches, so that no message needs to be inspected. */
  boolean matchesAll();

  /**
   * Whether the message matches the subscription. Only a {@link ReplayFilter} may throw or block.
   */
  boolean matches(Message message);

  /** Returns a filter that every message matches. */
  static MessageFilter all() {
    return TagFilter.ALL;
  }
}
