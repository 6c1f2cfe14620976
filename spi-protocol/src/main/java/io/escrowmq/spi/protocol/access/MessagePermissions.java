package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.stream.coordinator.LateEvents;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks a caller's permissions on stored messages. The check covers the message's topic and, for
 * retry and dead-letter topics, the message's origin topics: a retry topic grants no access that
 * the caller lacks on the origin, and a denying entry applies everywhere. For use by one request on
 * one thread.
 */
final class MessagePermissions {

  /** The audit and trace topics, whose messages contain data about all other topics. */
  private static final Set<String> CROSS_TOPIC_TOPICS =
      Set.of("EMQ_SYS_TX_AUDIT", "RMQ_SYS_TRACE_TOPIC");

  private final Principal user;
  private final InetAddress from;
  private final Set<Action> anyOf;
  private final Map<CacheKey, Optional<String>> cache = new HashMap<>();

  /** The topic and origin topics of a message, which alone determine the result of a check. */
  private record CacheKey(String topic, List<String> origins) {}

  MessagePermissions(Principal user, InetAddress from, Set<Action> anyOf) {
    this.user = user;
    this.from = from;
    this.anyOf = anyOf;
  }

  /** Returns the reason for rejecting the caller, or empty if the operation is allowed. */
  Optional<String> refusal(Message message) {
    return refusal(message.topic(), MessageOrigin.all(message));
  }

  /**
   * Like {@link #refusal(Message)}, for a message with this topic and these origins.
   *
   * @param origins the result of {@link MessageOrigin#all}
   */
  Optional<String> refusal(String topic, List<String> origins) {
    return cache.computeIfAbsent(new CacheKey(topic, origins), this::evaluate);
  }

  /**
   * Returns the reason if an ACL entry denies the operation regardless of other permissions;
   * otherwise empty.
   */
  Optional<String> denial(String topic, List<String> origins) {
    return Stream.concat(Stream.of(topic), origins.stream())
        .flatMap(it -> denied(it).stream())
        .findFirst();
  }

  /**
   * Like {@link #denial}, for a transaction on these topics. The system topic of transactions
   * counts only if no topic is known, so that a user who is limited to some topics sees their
   * transactions.
   */
  Optional<String> denialOfTransaction(List<String> topics) {
    return denial(topics.isEmpty() ? JointServices.TOPIC : topics.getFirst(), topics);
  }

  /** Returns the messages, with the contents removed from those that the caller may not see. */
  List<Message> redact(List<Message> messages) {
    return messages.stream()
        .map(message -> refusal(message).map(why -> Withheld.of(message, why)).orElse(message))
        .toList();
  }

  private Optional<String> evaluate(CacheKey cacheKey) {
    Optional<String> missing = missing(cacheKey.topic());
    if (missing.isEmpty()
        && MessageOrigin.isRetry(cacheKey.topic())
        && !cacheKey.origins().isEmpty()) {
      // A retry also needs permission on its origin topic. A dead letter does not, because a
      // dead-letter topic has its own permission; only denials on the origins apply there.
      missing = missing(cacheKey.origins().getFirst());
    }
    return missing.or(() -> denial(cacheKey.topic(), cacheKey.origins()));
  }

  private Optional<String> missing(String topic) {
    return user.refusal(need(topic), from);
  }

  private Optional<String> denied(String topic) {
    Need need = need(topic);
    if (topic.equals(SagaDesk.TOPIC) && user.isDeniedTopics() && !anyOf.contains(Action.PUB)) {
      return Optional.of(
          ("user %s may not read %s: the topic contains saga commands for all topics, and an"
                  + " ACL entry denies the user access to some topics")
              .formatted(user.name(), topic));
    }
    if ((CROSS_TOPIC_TOPICS.contains(topic) || LateEvents.applicationOf(topic).isPresent())
        && user.isDeniedTopics()
        && hasOnlyRoleFor(need)) {
      return Optional.of(
          ("user %s may not read %s through a role: the topic may contain data of other"
                  + " topics, and an ACL entry denies the user access to some topics")
              .formatted(user.name(), topic));
    }
    // Look for a denying ACL entry. Such an entry wins even if a role allows another of the
    // actions.
    return Stream.concat(Stream.of(need), ofGroup(topic).stream())
        .flatMap(it ->
            user
                .denial(it, from)
                .map(entry -> PermissionChecker.denialMessage(user, it, entry))
                .stream())
        .findFirst();
  }

  private boolean hasOnlyRoleFor(Need need) {
    return anyOf.stream()
        .allMatch(it -> user.allowedBy(Role.LOOK, new Need(need.resource(), it), from));
  }

  /**
   * For a dead-letter topic, returns the permission on its consumer group, because an entry that
   * denies a group also denies the group's dead letters. Empty for any other topic.
   */
  private Optional<Need> ofGroup(String topic) {
    return MessageOrigin.groupOfLetters(topic).map(it -> new Need(Resource.group(it), anyOf));
  }

  private Need need(String topic) {
    return new Need(Resource.topic(topic), anyOf);
  }
}
