package io.escrowmq.broker.members;

import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.requests.CheckChannel.CheckRequest;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * Determines whether a producer belongs to the service that sent a half message. A producer group
 * names one service; a {@link GrouplessProducer} has only its user and client id. Thread-safe.
 */
final class SenderMatcher {

  private static final int MAX_PRODUCERS = 20_000;

  /** A producer's relation to the sender, from the closest to the most distant. */
  enum Match {
    SENDER,
    /** A member of the sender's group, or a later process of the sender's user. */
    SAME_SERVICE,
    /** Gets check-backs and can commit. Any other service would also answer with a rollback. */
    UNCERTAIN,
    OTHER_SERVICE
  }

  private final TimeSource time;
  private final SequencedMap<GrouplessProducer, Long> firstSeenMs = new LinkedHashMap<>();
  private final long startedAtMs;

  SenderMatcher(TimeSource time) {
    this.time = time;
    this.startedAtMs = time.nowMs();
  }

  /** Records a heartbeat. The record outlasts the connection, because a reconnect is no restart. */
  synchronized void onHeartbeat(GrouplessProducer producer) {
    firstSeenMs.putLast(producer, firstSeenMs.getOrDefault(producer, time.nowMs()));
    if (firstSeenMs.size() > MAX_PRODUCERS) {
      firstSeenMs.pollFirstEntry();
    }
  }

  /** Matches a member of the transaction's producer group. */
  Match match(ClientEndpoint member, CheckRequest checkBack) {
    String senderId = checkBack.preferredClientId();
    Optional<GrouplessProducer> sender = GrouplessProducer.ofSenderId(senderId);
    Optional<GrouplessProducer> producer = member.connection().grouplessProducer();
    if (sender.isPresent()) {
      return producer
          .map(it -> match(it, sender.get(), checkBack.heldAtMs()))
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

  private synchronized Match match(
      GrouplessProducer producer, GrouplessProducer sender, long heldAtMs) {
    if (producer.hasOtherUserThan(sender)) {
      return Match.OTHER_SERVICE;
    }
    if (producer.clientId().equals(sender.clientId())) {
      return Match.SENDER;
    }
    // A process that ran beside the sender may be another service that shares the user. After a
    // restart of the broker, every process looks new.
    boolean startedLater =
        heldAtMs >= startedAtMs && firstSeenMs.getOrDefault(producer, heldAtMs) > heldAtMs;
    return startedLater && !sender.user().isEmpty() ? Match.SAME_SERVICE : Match.UNCERTAIN;
  }

  /** Whether the producer with this audit identity belongs to the sender's service. */
  synchronized boolean isSameService(String identity, String senderId, long heldAtMs) {
    GrouplessProducer producer = GrouplessProducer.ofIdentity(identity);
    Optional<GrouplessProducer> sender = GrouplessProducer.ofSenderId(senderId);
    if (sender.isEmpty() && !firstSeenMs.containsKey(producer)) {
      // Both have named their producer group.
      return true;
    }
    Match match =
        match(producer, sender.orElseGet(() -> new GrouplessProducer("", senderId)), heldAtMs);
    return match == Match.SENDER || match == Match.SAME_SERVICE;
  }
}
