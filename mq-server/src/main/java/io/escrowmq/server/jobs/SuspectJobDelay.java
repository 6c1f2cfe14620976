package io.escrowmq.server.jobs;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Delays the job that crashed the previous worker process, so that the other jobs catch up before
 * that job can block or crash the new worker. Not thread-safe.
 */
final class SuspectJobDelay {
  private static final Duration CATCH_UP_TIME = Duration.ofSeconds(5);

  /** The delay ends this long after the crash even if some of the other jobs have not started. */
  private static final Duration MAX_DELAY = Duration.ofMinutes(1);

  private String suspect = "";
  private long crashMs;
  private long othersStartedMs;

  /** Records a crash of the worker. A job is delayed only if it is the sole suspect. */
  void onCrash(Set<String> suspects, long nowMs) {
    suspect = suspects.size() == 1 ? suspects.iterator().next() : "";
    crashMs = nowMs;
    othersStartedMs = nowMs;
  }

  /**
   * Returns the suspect job while it must not be assigned: until all other jobs have run for {@code
   * CATCH_UP_TIME}, or {@code MAX_DELAY} has passed.
   */
  Optional<String> delayedJob(List<String> jobs, Predicate<String> hasStarted, long nowMs) {
    if (jobs.stream().anyMatch(job -> !job.equals(suspect) && !hasStarted.test(job))) {
      othersStartedMs = nowMs;
    }
    if (nowMs - othersStartedMs >= CATCH_UP_TIME.toMillis()
        || nowMs - crashMs >= MAX_DELAY.toMillis()) {
      suspect = "";
    }
    return Optional.of(suspect).filter(jobs::contains);
  }
}
