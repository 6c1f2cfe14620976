package io.escrowmq.broker.offsets;

/**
 * The origin of an offset commit.
 *
 * @param clientId empty if the connection has sent no heartbeat
 */
public record CommitSource(Kind kind, String clientId) {

  static final CommitSource OTHER = new CommitSource(Kind.OTHER, "");

  /** The way in which a commit arrives. */
  public enum Kind {
    /** As part of a consumer's pull. */
    PULL,
    /** In a consumer's commit request. */
    REQUEST,
    /** From a tool, from a protocol without members, or from the broker itself. */
    OTHER
  }
}
