package io.escrowmq.server.jobs;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Decides which jobs have crashed the worker process too often. Not thread-safe. */
final class CrashCounter {
  static final int MAX_CRASHES = 3;
  private static final Duration WINDOW = Duration.ofHours(1);

  private final List<WorkerCrash> crashes = new ArrayList<>();

  private record WorkerCrash(Set<String> suspects, long atMs) {}

  /**
   * Records a crash of the worker, and returns the job to stop, if any. A job is stopped if it is
   * the only suspect in this crash and has been a suspect in {@link #MAX_CRASHES} crashes within an
   * hour.
   *
   * @param suspects the jobs that may have caused the crash
   */
  Optional<String> record(Set<String> suspects, long nowMs) {
    crashes.removeIf(crash -> nowMs - crash.atMs() > WINDOW.toMillis());
    crashes.add(new WorkerCrash(suspects, nowMs));
    Optional<String> guilty =
        suspects.stream()
            .filter(job -> suspects.size() == 1 && count(job) >= MAX_CRASHES)
            .findFirst();
    guilty.ifPresent(job -> crashes.removeIf(crash -> crash.suspects().contains(job)));
    return guilty;
  }

  /**
   * Whether the next worker must run only one job at a time. That is needed when a job is one crash
   * away from being stopped but has shared a crash with other jobs: the next crash must identify a
   * single job.
   */
  boolean needsIsolation() {
    return crashes.stream()
        .filter(crash -> crash.suspects().size() > 1)
        .flatMap(crash -> crash.suspects().stream())
        .anyMatch(job -> count(job) >= MAX_CRASHES - 1);
  }

  private long count(String job) {
    return crashes.stream().filter(crash -> crash.suspects().contains(job)).count();
  }
}
