package io.escrowmq.broker.recovery;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * An operator's decision on the quarantined messages of an event. It never applies to a message
 * that only waits behind another one of its key.
 *
 * @param reason selects the messages that are quarantined for this reason; empty for all
 * @param group selects the messages of this group; empty for all groups
 * @param messageIds selects these messages; empty for all
 * @param expectedMessages the count that the operator has confirmed
 */
public record QuarantineDecision(
    Action action,
    Optional<QuarantinedMessage.Reason> reason,
    Optional<String> group,
    Set<String> messageIds,
    OptionalLong expectedMessages) {

  /** The outcome for the messages. */
  public enum Action {
    /** The group receives the messages. */
    RELEASE,
    /** The group never receives the messages. They stay in their topic. */
    DISCARD
  }

  public QuarantineDecision {
    messageIds = Set.copyOf(messageIds);
  }

  /** Returns the decision on all quarantined messages, whatever their count. */
  public static QuarantineDecision all(Action action) {
    return new QuarantineDecision(
        action, Optional.empty(), Optional.empty(), Set.of(), OptionalLong.empty());
  }

  /** Whether the decision applies to a message. */
  public boolean selects(QuarantinedMessage held) {
    return held.reason() != QuarantinedMessage.Reason.KEY_ORDER
        && reason.map(held.reason()::equals).orElse(true)
        && group.map(held.group()::equals).orElse(true)
        && (messageIds.isEmpty() || messageIds.contains(held.messageId()));
  }
}
