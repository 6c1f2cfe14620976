package io.escrowmq.server.streams;

/** How a stream application is. Where several apply, the first one counts. */
public enum StreamState {
  /** A reset has begun and not ended, or a broker has lost the application: no instance starts. */
  HALF_RESET,
  /** A task has stopped at an event, and waits for an operator. */
  PARKED,
  /** A broker has refused its last commit. */
  REFUSED,
  /** Events wait, and no instance runs. */
  NO_INSTANCE,
  /** It runs, and an event has waited for more than a minute. */
  BEHIND,
  /** It keeps up. */
  RUNNING,
  /** No instance runs, and nothing waits. */
  STOPPED
}
