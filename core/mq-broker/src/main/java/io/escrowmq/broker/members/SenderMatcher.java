package io.escrowmq.broker.members;

import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.tx.requests.CheckChannel.CheckRequest;
import io.escrowmq.tx.requests.CheckChannel.Origin;
import io.escrowmq.tx.requests.DecisionMaker;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;

/**
 * Determines whether a producer belongs to the service that sent a half message. A producer group
 * names one service; a {@link GrouplessProducer} has only its user and client id, and a user names
 * one service only where the operator has declared so. Thread-safe.
 */
final class SenderMatcher {

  private static final int MAX_PRODUCERS = 20_000;

  /** A producer's relation to the sender, from the closest to the most distant. */
  enum Match {
    SENDER,
    /** A member of the sender's group, or a producer of the sender's user on a trusted topic. */
    SAME_SERVICE,
    /** Gets check-backs and can commit. Any other service would also answer with a rollback. */
    UNCERTAIN,
    OTHER_SERVICE
  }

  private final Set<String> trustedTopics;
  private final long startedAtMs;
  private final SequencedSet<GrouplessProducer> known = new LinkedHashSet<>();

  /**
   * @param trustedTopics the topics on which each user is one service; {@code *} for all
   */
  SenderMatcher(Set<String> trustedTopics, long startedAtMs) {
    this.trustedTopics = trustedTopics;
    this.startedAtMs = startedAtMs;
  }

  /** Records a producer. The record outlasts the connection, because an answer can arrive later. */
  synchronized void onHeartbeat(GrouplessProducer producer) {
    known.addLast(producer);
    if (known.size() > MAX_PRODUCERS) {
      known.removeFirst();
    }
  }

  /** Matches a member of the transaction's producer group. */
  Match match(ClientEndpoint member, CheckRequest checkBack) {
    String senderId = checkBack.preferredClientId();
    Optional<GrouplessProducer> sender = GrouplessProducer.ofSenderId(senderId);
    Optional<GrouplessProducer> producer = member.connection().grouplessProducer();
    if (sender.isPresent()) {
      return producer
          .map(it -> match(it, sender.get(), checkBack.message().topic()))
          .orElse(Match.OTHER_SERVICE);
    }
    if (member.clientId().equals(senderId)) {
      return Match.SENDER;
    }
    if (producer.isEmpty()) {
      return Match.SAME_SERVICE;
    }
    // Release 1.0.0 stored only the client id of a sender without a group.
    return checkBack.message().topic().equals(checkBack.producerGroup())
        ? Match.UNCERTAIN
        : Match.OTHER_SERVICE;
  }

  private Match match(GrouplessProducer producer, GrouplessProducer sender, String topic) {
    if (producer.hasOtherUserThan(sender)) {
      return Match.OTHER_SERVICE;
    }
    if (sender.hasUniqueClientId() && producer.clientId().equals(sender.clientId())) {
      return Match.SENDER;
    }
    // A message that was stored without a user can belong to any user.
    boolean comparable = producer.user().equals(sender.user());
    return comparable && (trustedTopics.contains(topic) || trustedTopics.contains("*"))
        ? Match.SAME_SERVICE
        : Match.UNCERTAIN;
  }

  /** Whether the decider is known to belong to the sender's service. */
  synchronized boolean isSameService(DecisionMaker decider, Origin origin) {
    GrouplessProducer producer = GrouplessProducer.ofIdentity(decider.identity());
    Optional<GrouplessProducer> stored =
        GrouplessProducer.ofTransaction(origin.producerGroup(), origin.senderId());
    if (stored.isEmpty() && !known.contains(producer)) {
      // Both have named their producer group.
      return true;
    }
    GrouplessProducer sender = stored.orElseGet(() -> new GrouplessProducer("", origin.senderId()));
    if (decider.kind() == DecisionMaker.Kind.PULL_CHECK && !sender.user().isEmpty()) {
      // The identity of a polling program is only its user.
      producer = new GrouplessProducer(decider.identity(), "");
    }
    return switch (match(producer, sender, origin.topic())) {
      case SENDER, SAME_SERVICE -> true;
      case UNCERTAIN -> !sender.hasUniqueClientId() && wasNeverPolled(decider, origin);
      case OTHER_SERVICE -> false;
    };
  }

  /**
   * Only the sender has the handle of a half message that no poll has returned. The HTTP port marks
   * all later decisions as answers, but knows only the polls since this broker's start.
   */
  private boolean wasNeverPolled(DecisionMaker decider, Origin origin) {
    return decider.kind() == DecisionMaker.Kind.PRODUCER && origin.firstCheckAtMs() >= startedAtMs;
  }
}
