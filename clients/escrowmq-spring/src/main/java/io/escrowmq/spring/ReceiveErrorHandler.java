package io.escrowmq.spring;

/**
 * Decides what becomes of a message on which a listener failed. Called after the listener's
 * transaction was rolled back; if it fails itself, the usual happens. Thread-safe.
 */
@FunctionalInterface
public interface ReceiveErrorHandler {

  /** What happens next; {@link ReceiveError#usual} is what would happen without this bean. */
  NextStep handle(ReceiveError error);
}
