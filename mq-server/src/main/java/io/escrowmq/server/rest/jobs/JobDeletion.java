package io.escrowmq.server.rest.jobs;

import io.escrowmq.server.rest.scope.ContentVersion;
import org.jspecify.annotations.Nullable;

/**
 * The effect of deleting a job.
 *
 * @param unfinished the number of undelivered messages and dead letters that are lost
 * @param contentVersion changes with the job's script and owner
 */
record JobDeletion(String name, long unfinished, String contentVersion) {

  /** Rejects a deletion that is based on another job, or loses more than the caller expects. */
  void requireAsPreviewed(@Nullable String previewed, @Nullable Long expected) {
    ContentVersion.require(previewed, contentVersion, "Job " + name);
    JobLoss.requireAccepted(expected, unfinished, name);
  }
}
