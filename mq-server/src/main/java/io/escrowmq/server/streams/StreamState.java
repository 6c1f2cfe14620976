package io.escrowmq.server.streams;

/** The state of a stream application. If several states apply, the first one is reported. */
public enum StreamState {
  /**
   * A reset has started but not finished, or a broker has lost the application. No instance can
   * start.
   */
  HALF_RESET,
  /** A task has stopped at an event and waits for an operator. */
  PARKED,
  /** A broker rejected the application's last commit. */
  REFUSED,
  /** Events are pending, and no instance is running. */
  NO_INSTANCE,
  /** The watermark does not advance, so windows stay open and timers do not fire. */
  STALLED,
  /** The application is running, and an event has been pending for more than a minute. */
  BEHIND,
  /** The application keeps up. */
  RUNNING,
  /** No instance is running, and no events are pending. */
  STOPPED
}
