package io.escrowmq.light;

/** Decides how to handle a message on which a listener failed. Called on the listener's thread. */
@FunctionalInterface
public interface FailureHandler {

  /**
   * Returns the action to take; the client then does not log the failure. If this method throws,
   * the message is treated as if there were no handler.
   */
  Verdict failed(Received message, Throwable failure);
}
