package io.escrowmq.broker.offsets;

/**
 * A commit of an offset, with the verdicts that need more than the cursor.
 *
 * @param clientId empty if the connection has sent no heartbeat
 * @param handedOver whether {@code QueueHandovers} has seen the queue change its owner since the
 *     client's previous pull
 * @param foreign whether the {@link RewindGuard} dates the offset from before a rewind
 * @param reader the id in the progress report that has the offset, or empty
 */
public record OffsetCommit(
    Kind kind, String clientId, long offset, boolean handedOver, boolean foreign, String reader) {

  public OffsetCommit(
      Kind kind, String clientId, long offset, boolean handedOver, boolean foreign) {
    this(kind, clientId, offset, handedOver, foreign, "");
  }

  static OffsetCommit ofBroker(long offset) {
    return new OffsetCommit(Kind.BROKER, "", offset, false, false);
  }

  /** Whether the sender awaits the result, so that its commits cannot overtake each other. */
  boolean isAwaited() {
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
    BROKER
  }
}
