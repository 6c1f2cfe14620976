package io.escrowmq.server.jobs;

import io.escrowmq.job.protocol.JsonLines;
import io.escrowmq.job.protocol.TimeSliceFile;
import io.escrowmq.job.protocol.TimeSliceFile.ActiveSlice;
import io.escrowmq.job.protocol.WorkerAssignment;
import io.escrowmq.job.protocol.WorkerReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * One process that runs SQL jobs, with a watchdog that kills the process if it hangs. Confined to
 * the supervisor's thread, except for {@link #report}.
 */
final class WorkerProcess implements AutoCloseable {
  private static final Duration MIN_SILENCE_TIMEOUT = Duration.ofMinutes(1);

  /**
   * The exit statuses after SIGHUP, SIGINT, SIGKILL and SIGTERM. These signals come from outside
   * the worker, so no job is blamed for the exit.
   */
  private static final Set<Integer> SIGNALLED_STATUSES = Set.of(129, 130, 137, 143);

  private final Path sliceFile;
  private final Duration sliceTimeout;
  private final ChildProcess process;

  /**
   * How long each time slice (one uninterrupted computation of a job in the worker) has been
   * running. The time is a sum of poll intervals and is not read from a clock, so that a pause of
   * the whole machine does not make a job exceed its timeout.
   */
  private final Map<ActiveSlice, Long> sliceAgesMs = new HashMap<>();

  private final AtomicLong silenceMs = new AtomicLong();
  private volatile WorkerReport report = new WorkerReport(0, Map.of());
  private WorkerAssignment assignment = new WorkerAssignment(0, List.of());

  /**
   * Why a worker has ended.
   *
   * @param suspects the jobs that may be responsible
   */
  record WorkerExit(String cause, Set<String> suspects) {}

  WorkerProcess(ChildLauncher launcher, Path sliceFile, int cores) throws IOException {
    this.sliceFile = sliceFile;
    this.sliceTimeout = launcher.settings().sliceTimeout();
    TimeSliceFile.create(sliceFile, cores);
    this.process =
        launcher.startWorker(
            sliceFile,
            line -> {
              report =
                  line.isEmpty()
                      ? new WorkerReport(0, Map.of())
                      : JsonLines.parse(line, WorkerReport.class);
              silenceMs.set(0);
            });
  }

  WorkerReport report() {
    return report;
  }

  /**
   * Whether the worker has an instance of the job, or might have: until the worker reports on the
   * latest assignment, its set of jobs is unknown.
   */
  boolean mayRun(String job) {
    WorkerReport last = report;
    return last.assignmentNumber() < assignment.number() || last.jobs().containsKey(job);
  }

  void assign(List<WorkerAssignment.AssignedJob> jobs) {
    if (!jobs.equals(assignment.jobs())) {
      assignment = new WorkerAssignment(assignment.number() + 1, jobs);
      process.send(assignment);
    }
  }

  /**
   * Checks the process, and kills it if a job computes for too long or the process has stopped
   * reporting. Returns the cause if the process has exited or was killed, and empty otherwise.
   */
  Optional<WorkerExit> poll(long intervalMs) throws IOException {
    boolean alive = process.isAlive();
    List<ActiveSlice> active = TimeSliceFile.read(sliceFile);
    if (!alive) {
      return Optional.of(
          new WorkerExit(
              process.exitCause(),
              SIGNALLED_STATUSES.contains(process.kill()) ? Set.of() : jobs(active)));
    }
    sliceAgesMs.keySet().retainAll(active);
    active.forEach(slice -> sliceAgesMs.merge(slice, intervalMs, Long::sum));
    List<ActiveSlice> overdue =
        active.stream()
            .filter(slice -> sliceAgesMs.getOrDefault(slice, 0L) > sliceTimeout.toMillis())
            .toList();
    if (!overdue.isEmpty()) {
      process.kill();
      return Optional.of(
          new WorkerExit(
              "was killed after a time slice of "
                  + sliceTimeout.toMillis()
                  + " ms (escrowmq.jobs.slice-timeout)",
              jobs(overdue)));
    }
    if (silenceMs.addAndGet(intervalMs)
        > Math.max(MIN_SILENCE_TIMEOUT.toMillis(), sliceTimeout.toMillis())) {
      process.kill();
      return Optional.of(
          new WorkerExit("was killed because it had stopped responding", jobs(active)));
    }
    return Optional.empty();
  }

  private static Set<String> jobs(List<ActiveSlice> slices) {
    return slices.stream().map(ActiveSlice::job).collect(Collectors.toCollection(TreeSet::new));
  }

  @Override
  public void close() {
    process.close();
  }
}
