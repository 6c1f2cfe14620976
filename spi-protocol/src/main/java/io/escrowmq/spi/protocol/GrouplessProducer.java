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
