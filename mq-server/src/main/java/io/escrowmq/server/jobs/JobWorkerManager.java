package io.escrowmq.server.jobs;

import io.escrowmq.job.protocol.WorkerAssignment;
import io.escrowmq.job.protocol.WorkerReport;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the worker process running while there are SQL jobs, and restarts the process after a
 * crash. Confined to the supervisor's thread, except for {@link #report}, {@link #error} and {@link
 * #exits}.
 */
final class JobWorkerManager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(JobWorkerManager.class);

  /**
   * The minimum time between worker starts, so that restarting a worker that fails at startup does
   * not occupy a CPU core.
   */
  private static final Duration MIN_START_INTERVAL = Duration.ofSeconds(5);

  /**
   * How long a worker without jobs keeps running, so that a job that is changed or briefly stopped
   * need not wait for a new process.
   */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  private final ChildLauncher launcher;
  private final Path sliceFile;
  private final TimeSource time;
  private final BiConsumer<String, String> failJob;
  private final CrashCounter crashes = new CrashCounter();
  private final SuspectJobDelay suspectDelay = new SuspectJobDelay();
  private final AtomicLong exits = new AtomicLong();
  private volatile @Nullable WorkerProcess worker;
  private volatile String error = "";
  private long nextStartMs;
  private long lastBusyMs;

  /**
   * Creates the manager, which starts the worker process only when there is a job.
   *
   * @param failJob receives the name of a job that must no longer run, and the cause
   */
  JobWorkerManager(
      ChildLauncher launcher, Path sliceFile, TimeSource time, BiConsumer<String, String> failJob) {
    this.launcher = launcher;
    this.sliceFile = sliceFile;
    this.time = time;
    this.failJob = failJob;
    this.nextStartMs = time.steadyMs();
  }

  Optional<WorkerReport.JobReport> report(String job) {
    return Optional.ofNullable(worker).map(it -> it.report().jobs().get(job));
  }

  /**
   * Returns why the last worker process exited or could not start. Empty if that has not happened,
   * or if a new worker is running jobs.
   */
  String error() {
    return error;
  }

  boolean mayRun(String job) {
    return Optional.ofNullable(worker).filter(it -> it.mayRun(job)).isPresent();
  }

  long exits() {
    return exits.get();
  }

  void poll(List<WorkerAssignment.AssignedJob> jobs, long intervalMs) {
    long nowMs = time.steadyMs();
    lastBusyMs = jobs.isEmpty() ? lastBusyMs : nowMs;
    try {
      WorkerProcess running = worker;
      if (running == null) {
        startIfNeeded(jobs, nowMs);
      } else if (nowMs - lastBusyMs > IDLE_TIMEOUT.toMillis()) {
        close();
      } else {
        assign(running, jobs, nowMs);
        running.poll(intervalMs).ifPresent(exit -> onExit(exit, nowMs));
      }
    } catch (IOException e) {
      close();
      String cause = "the SQL worker cannot run: " + e.getMessage();
      if (!cause.equals(error)) {
        log.error("{}", cause);
      }
      error = cause;
    }
  }

  private void assign(WorkerProcess running, List<WorkerAssignment.AssignedJob> jobs, long nowMs) {
    Optional<String> delayed =
        suspectDelay.delayedJob(
            jobs.stream().map(it -> it.job().name()).toList(),
            job -> report(job).filter(WorkerReport.JobReport::started).isPresent(),
            nowMs);
    running.assign(
        jobs.stream().filter(it -> !delayed.equals(Optional.of(it.job().name()))).toList());
    if (delayed.isEmpty() && !running.report().jobs().isEmpty()) {
      error = "";
    }
  }

  private void startIfNeeded(List<WorkerAssignment.AssignedJob> jobs, long nowMs)
      throws IOException {
    if (!jobs.isEmpty() && nowMs >= nextStartMs) {
      nextStartMs = nowMs + MIN_START_INTERVAL.toMillis();
      worker =
          new WorkerProcess(
              launcher,
              sliceFile,
              crashes.needsIsolation() ? 1 : launcher.settings().effectiveCores());
    }
  }

  private void onExit(WorkerProcess.WorkerExit exit, long nowMs) {
    worker = null;
    exits.incrementAndGet();
    suspectDelay.onCrash(exit.suspects(), nowMs);
    error = "the SQL worker " + exit.cause();
    log.warn(
        "{}{}; restarting",
        error,
        exit.suspects().isEmpty()
            ? ""
            : " while computing for " + String.join(", ", exit.suspects()));
    crashes
        .record(exit.suspects(), nowMs)
        .ifPresent(job ->
            failJob.accept(
                job,
                "the worker ended %s times while computing for this job; the last time, the worker %.1000s"
                    .formatted(CrashCounter.MAX_CRASHES, exit.cause())));
  }

  @Override
  public void close() {
    WorkerProcess running = worker;
    worker = null;
    if (running != null) {
      running.close();
    }
  }
}
