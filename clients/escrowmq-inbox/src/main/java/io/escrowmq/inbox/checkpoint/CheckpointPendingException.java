package io.escrowmq.inbox.checkpoint;

/** A transaction must roll back and be repeated later, because its database is not verified. */
public final class CheckpointPendingException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  CheckpointPendingException(String reason) {
    super("the message waits for a checkpoint, because " + reason);
  }
}
