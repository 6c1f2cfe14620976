package io.escrowmq.server.rest.jobs;

/**
 * The steps in which a change reaches several brokers. Each step is completed on all brokers before
 * the next begins, so that two versions never run at the same time.
 */
enum ChangeStep {
  /** Stops the job's instances. */
  PAUSE,
  /** Makes the change, and leaves the job paused. */
  STORE,
  /** Lets the job run again. */
  RESUME
}
