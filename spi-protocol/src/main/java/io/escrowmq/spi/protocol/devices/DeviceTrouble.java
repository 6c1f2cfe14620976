package io.escrowmq.spi.protocol.devices;

/**
 * Something about devices that an operator should know.
 *
 * @param user of the session; empty where nobody logs in, and for a topic
 * @param subject a client id, or a topic
 * @param count how often it happened, or to how many messages
 * @param atMs when last, milliseconds since the epoch
 */
public record DeviceTrouble(Kind kind, String user, String subject, long count, long atMs) {

  /** What can go wrong. */
  public enum Kind {
    /** Connections with one client id push each other out. */
    CLIENT_ID_SHARED,
    /** Messages of a session's topics were deleted before it had read them. */
    MESSAGES_MISSED,
    /** Another broker has a part of a topic, which devices do not get. */
    TOPIC_ELSEWHERE
  }
}
