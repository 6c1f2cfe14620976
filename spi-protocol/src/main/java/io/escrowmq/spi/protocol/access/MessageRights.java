package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Need;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Whether a caller may do something with stored messages. It is asked on the topic that a message
 * is in, and where a group keeps what it failed at, on the topics that the message came from too: a
 * retry topic gives nobody a right that he has not there, and what an entry denies is open nowhere.
 * For one request and one thread.
 */
final class MessageRights {

  /** Their messages tell about messages of all topics. */
  private static final Set<String> TELL_OF_OTHERS =
      Set.of("EMQ_SYS_TX_AUDIT", "RMQ_SYS_TRACE_TOPIC");

  private final Principal user;
  private final InetAddress from;
  private final Set<Action> anyOf;
  private final Map<Place, Optional<String>> known = new HashMap<>();

  /** What the answer depends on. */
  private record Place(String topic, List<String> origins) {}

  MessageRights(Principal user, InetAddress from, Set<Action> anyOf) {
    this.user = user;
    this.from = from;
    this.anyOf = anyOf;
  }

  /** Why the caller may not; empty if he may. */
  Optional<String> refusal(Message message) {
    return refusal(message.topic(), MessageOrigin.all(message));
  }

  /**
   * The same for a message that says so much of itself.
   *
   * @param origins as {@link MessageOrigin#all} gives them
   */
  Optional<String> refusal(String topic, List<String> origins) {
    return known.computeIfAbsent(new Place(topic, origins), this::judge);
  }

  /** Why an entry keeps the caller from this, whatever rights he has; empty if none does. */
  Optional<String> denial(String topic, List<String> origins) {
    return Stream.concat(Stream.of(topic), origins.stream())
        .flatMap(it -> denied(it).stream())
        .findFirst();
  }

  /** Messages of a topic; those that the caller may not see are there without their contents. */
  List<Message> shown(List<Message> messages) {
    return messages.stream()
        .map(message -> refusal(message).map(why -> Withheld.of(message, why)).orElse(message))
        .toList();
  }

  private Optional<String> judge(Place place) {
    Optional<String> missing = missing(place.topic());
    if (missing.isEmpty() && MessageOrigin.isRetry(place.topic()) && !place.origins().isEmpty()) {
      // The right on a dead-letter topic is one of its own: there only a denial counts.
      missing = missing(place.origins().getFirst());
    }
    return missing.or(() -> denial(place.topic(), place.origins()));
  }

  private Optional<String> missing(String topic) {
    return user.refusal(need(topic), from);
  }

  private Optional<String> denied(String topic) {
    Need need = need(topic);
    if (topic.equals(SagaDesk.TOPIC) && user.isDeniedTopics() && !anyOf.contains(Action.PUB)) {
      return Optional.of(
          "user %s may not read %s: it has commands for all topics, and an entry denies it some"
              .formatted(user.name(), topic));
    }
    if (TELL_OF_OTHERS.contains(topic)
        && user.isDeniedTopics()
        && user.allowedBy(Role.LOOK, need, from)) {
      return Optional.of(
          ("user %s may not look into %s by its role: it tells about all topics, and an"
                  + " entry denies it some")
              .formatted(user.name(), topic));
    }
    // A role may allow one of the actions where an entry denies another: then the entry counts.
    return Stream.concat(Stream.of(need), ofGroup(topic).stream())
        .flatMap(it -> user.denial(it, from).map(entry -> Access.denied(user, it, entry)).stream())
        .findFirst();
  }

  /** A retry topic is its group's anyway; whoever is denied the group is denied its letters too. */
  private Optional<Need> ofGroup(String topic) {
    return MessageOrigin.groupOfLetters(topic).map(it -> new Need(Resource.group(it), anyOf));
  }

  private Need need(String topic) {
    return new Need(Resource.topic(topic), anyOf);
  }
}
