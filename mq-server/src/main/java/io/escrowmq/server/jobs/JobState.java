package io.escrowmq.server.jobs;

/** The state of an SQL job. The values are ordered from the most to the least urgent. */
public enum JobState {
  /** A change has not been completed on all brokers. Repeating the change completes it. */
  HALF_APPLIED,
  /** The job has crashed the worker process repeatedly, and waits for an operator. */
  FAILED,
  /** Tasks have stopped at a message that fails, and wait for an operator. */
  PARKED,
  /** The job or one of its deliveries cannot proceed, and keeps trying. */
  RETRYING,
  STARTING,
  RUNNING,
  STOPPED
}
