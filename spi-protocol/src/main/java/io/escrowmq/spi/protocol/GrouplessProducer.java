package io.escrowmq.spi.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.UUID;

/**
 * A producer whose protocol has no producer groups. Such a protocol derives the group from the
 * topic, so the group can contain unrelated services, which do not know each other's transactions.
 *
 * @param user the producer's user; empty if authentication is disabled
 * @param clientId the id of one running producer
 */
public record GrouplessProducer(String user, String clientId) {

  /** The remedy for a transaction that stays open because only its sender may roll it back. */
  public static final String ROLLBACK_REMEDY =
      "Decide with './mq tx commit' or './mq tx rollback'. If each service on the topic has its own user, or only one sends, add the topic to "
          + "escrowmq.transactions.one-service-per-user.";

  /** The prefix is stored with half messages, and must never change. */
  private static final String SENDER_PREFIX = "(no group) ";

  private static final String SEPARATOR = ", ";

  /** Two parts of this size fit into the 200 bytes that a transaction stores of its sender. */
  private static final int MAX_PART_BYTES = 90;

  /** Replaces a user name or client id of more than 90 bytes by its digest. */
  public GrouplessProducer {
    user = bounded(user);
    clientId = bounded(clientId);
  }

  /** Parses an identity of the audit trail: {@code USER, CLIENT}, or only {@code CLIENT}. */
  public static GrouplessProducer ofIdentity(String identity) {
    int end = identity.indexOf(SEPARATOR);
    return end < 0
        ? new GrouplessProducer("", identity)
        : new GrouplessProducer(
            identity.substring(0, end), identity.substring(end + SEPARATOR.length()));
  }

  /** Parses a {@link #senderId()}. Returns empty for any other client id. */
  public static Optional<GrouplessProducer> ofSenderId(String senderId) {
    return senderId.startsWith(SENDER_PREFIX)
        ? Optional.of(ofIdentity(senderId.substring(SENDER_PREFIX.length())))
        : Optional.empty();
  }

  /** Returns the sender of a stored transaction, or empty if the sender has named its group. */
  public static Optional<GrouplessProducer> ofTransaction(String producerGroup, String senderId) {
    // Alibaba's HTTP protocol stores the audit identity, under a group that it derives from the
    // topic.
    return producerGroup.startsWith("HTTP_") && !ofIdentity(senderId).hasUniqueClientId()
        ? Optional.of(ofIdentity(senderId))
        : ofSenderId(senderId);
  }

  /** False for an HTTP client, whose id is an address that services can share. */
  public boolean hasUniqueClientId() {
    return !clientId.startsWith("http@");
  }

  /** Returns the {@link SendRequest#clientId()} for this producer's half messages. */
  public String senderId() {
    return SENDER_PREFIX + (user.isEmpty() ? clientId : user + SEPARATOR + clientId);
  }

  /** Whether both producers have users, and the users differ. */
  public boolean hasOtherUserThan(GrouplessProducer other) {
    return !user.isEmpty() && !other.user.isEmpty() && !user.equals(other.user);
  }

  private static String bounded(String part) {
    byte[] utf8 = part.getBytes(UTF_8);
    return utf8.length <= MAX_PART_BYTES ? part : UUID.nameUUIDFromBytes(utf8).toString();
  }
}
