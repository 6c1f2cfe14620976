package io.escrowmq.light;

/**
 * Decides what becomes of a message on which a listener failed. Called by the listener's thread.
 */
@FunctionalInterface
public interface FailureHandler {

  /**
   * What happens next. The client does not log the failure then. If this fails itself, the message
   * is treated as without a handler.
   */
  Verdict failed(Received message, Throwable failure);
}
