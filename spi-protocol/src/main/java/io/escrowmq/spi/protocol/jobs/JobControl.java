package io.escrowmq.spi.protocol.jobs;

import io.escrowmq.spi.storage.Internal;

/**
 * The conditions that keep a job from running.
 *
 * @param stopped whether an operator has stopped the job
 * @param paused whether a multi-step change to the job, such as its creation or deletion, is
 *     unfinished
 * @param failure why the server has stopped the job; otherwise empty
 */
@Internal
public record JobControl(boolean stopped, boolean paused, String failure) {
  /** The value for a job that may run. */
  public static final JobControl ACTIVE = new JobControl(false, false, "");

  /** Returns a copy that an operator has stopped or started. Either action clears a failure. */
  public JobControl withStopped(boolean changed) {
    return new JobControl(changed, paused, "");
  }

  /** Returns a copy with another value of {@code paused}. */
  public JobControl withPaused(boolean changed) {
    return new JobControl(stopped, changed, failure);
  }

  /** Returns a copy with another failure. */
  public JobControl withFailure(String changed) {
    return new JobControl(stopped, paused, changed);
  }
}
