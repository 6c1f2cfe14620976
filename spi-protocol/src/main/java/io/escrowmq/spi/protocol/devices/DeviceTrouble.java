package io.escrowmq.spi.protocol.devices;

/**
 * A warning for operators about MQTT or CoAP clients, such as a duplicate client id or a nearly
 * exhausted limit.
 *
 * @param user the session's user; empty if authentication is disabled or the subject is a topic
 * @param subject a client id, a topic or a setting
 * @param count the number of occurrences or of affected messages
 * @param atMs the last occurrence, in milliseconds since the epoch
 */
public record DeviceTrouble(Kind kind, String user, String subject, long count, long atMs) {

  /** The kind of problem. */
  public enum Kind {
    /** Connections with the same client id keep taking over each other's session. */
    CLIENT_ID_SHARED,
    /** Messages of a session's topics were deleted before the session read them. */
    MESSAGES_MISSED,
    /** Another broker hosts part of a topic, and devices do not receive that part. */
    TOPIC_ELSEWHERE,
    /**
     * Devices use most of a limit. The subject is the limit's setting, the count is the use in
     * percent, and the user is empty for a limit of all users.
     */
    LIMIT_NEAR
  }
}
