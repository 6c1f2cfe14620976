package io.escrowmq.broker.offsets;

/**
 * The origin of an offset commit.
 *
 * @param clientId empty if the connection has sent no heartbeat
 */
public record CommitSource(Kind kind, String clientId) {

  static final CommitSource OTHER = new CommitSource(Kind.OTHER, "");

  /** Whether the sender awaits the result, so that its commits cannot overtake each other. */
  public boolean isAwaited() {
    return kind != Kind.PULL && kind != Kind.REQUEST;
  }

  /** The way in which a commit arrives. */
  public enum Kind {
    /** As part of a consumer's pull. */
    PULL,
    /** In a consumer's commit request. */
    REQUEST,
    /** From a member that reports its progress, and awaits the result. */
    PROGRESS,
    /** From a tool, or any other client that awaits the result. */
    EXPLICIT,
    /** From the broker itself. */
    OTHER
  }
}
