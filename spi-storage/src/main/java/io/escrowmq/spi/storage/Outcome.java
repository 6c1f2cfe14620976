package io.escrowmq.spi.storage;

/**
 * The result of one mutation.
 *
 * @param result see {@link Result}
 * @param queueOffset the offset assigned to an append or a release, including an earlier release;
 *     otherwise -1
 * @param position the position of that message for {@link MessageLog#at}; otherwise -1
 */
public record Outcome(Result result, long queueOffset, long position) {

  /** A success without an offset or position. */
  public static final Outcome APPLIED = of(Result.APPLIED);

  /** The batch was rejected, so this mutation did nothing. */
  public static final Outcome NOT_APPLIED = of(Result.NOT_APPLIED);

  /** The possible results. */
  public enum Result {
    /** The mutation took effect or, for a precondition, was satisfied. */
    APPLIED,
    /**
     * The mutation had no effect because another precondition of the batch failed. In a rejected
     * batch, every mutation that is not itself a failed precondition has this result. In an applied
     * batch, only a {@code Mutation.Restore.Begin} for a queue that was already in use has this
     * result.
     */
    NOT_APPLIED,
    /**
     * The mutation is a {@code Mutation.Require}, and the row does not have the required version.
     */
    PRECONDITION_FAILED,
    /** The id is already held (the result of a repeated hold). */
    ALREADY_HELD,
    /** The id was released earlier; offset and position are those of that release. */
    ALREADY_RELEASED,
    /** The id was discarded earlier. */
    ALREADY_DISCARDED,
    /**
     * The id was never held, or was decided longer ago than {@code
     * StorageSettings.decisionRetention}.
     */
    UNKNOWN
  }

  /** Returns an outcome without an offset or position. */
  public static Outcome of(Result result) {
    return new Outcome(result, -1, -1);
  }

  /** Returns the outcome of an attempt to hold or decide an id that has this status. */
  public static Outcome of(HoldStatus status) {
    return switch (status.state()) {
      case HELD -> of(Result.ALREADY_HELD);
      case RELEASED ->
          new Outcome(Result.ALREADY_RELEASED, status.queueOffset(), status.position());
      case DISCARDED -> of(Result.ALREADY_DISCARDED);
      case UNKNOWN -> of(Result.UNKNOWN);
    };
  }

  /** Returns the outcome for a message that became visible at this offset and position. */
  public static Outcome appended(long queueOffset, long position) {
    return new Outcome(Result.APPLIED, queueOffset, position);
  }
}
