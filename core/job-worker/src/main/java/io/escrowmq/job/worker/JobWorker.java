package io.escrowmq.job.worker;

import io.escrowmq.job.protocol.JsonLines;
import io.escrowmq.job.protocol.TimeSliceFile;
import io.escrowmq.job.protocol.WorkerAssignment;
import io.escrowmq.job.protocol.WorkerAssignment.AssignedJob;
import io.escrowmq.job.protocol.WorkerReport;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.sql.SqlFunction;
import io.escrowmq.streams.SharedResources;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps one {@link JobInstance} for each assigned job, and reports their status. */
final class JobWorker {
  private static final Logger log = LoggerFactory.getLogger(JobWorker.class);
  private static final long REPORT_INTERVAL_MS = 250;
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final List<SqlFunction> functions;
  private final SharedResources resources;
  private final TimeSource time;
  private final Map<String, JobInstance> instances = new HashMap<>();
  private final CountDownLatch inputEnded = new CountDownLatch(1);
  private volatile WorkerAssignment assigned = new WorkerAssignment(0, List.of());

  JobWorker(List<SqlFunction> functions, TimeSliceFile slices, TimeSource time) {
    this.time = time;
    this.functions = functions;
    this.resources =
        new SharedResources(
            slices.cores(),
            Runtime.getRuntime().maxMemory() / 2,
            new SharedResources.Listener() {
              @Override
              public void sliceStarted(String application) {
                slices.begin(application);
              }

              @Override
              public void sliceEnded(String application) {
                slices.end();
              }
            });
  }

  /** Runs until the input ends. */
  void serve(BufferedReader in, OutputStream out) throws IOException, InterruptedException {
    Thread.ofPlatform().daemon().name("assignments").start(() -> readAssignments(in));
    do {
      WorkerAssignment current = assigned;
      reconcile(current.jobs());
      Map<String, WorkerReport.JobReport> reports = new HashMap<>();
      instances.forEach((name, instance) -> reports.put(name, instance.report()));
      JsonLines.write(out, new WorkerReport(current.number(), reports));
    } while (!inputEnded.await(REPORT_INTERVAL_MS, TimeUnit.MILLISECONDS));
    instances.values().forEach(JobInstance::stop);
    long deadlineNanos = time.nanos() + SHUTDOWN_TIMEOUT.toNanos();
    for (JobInstance instance : instances.values()) {
      instance.awaitEnd(Duration.ofNanos(deadlineNanos - time.nanos()));
    }
  }

  private void readAssignments(BufferedReader in) {
    try {
      in.lines().forEach(line -> assigned = JsonLines.parse(line, WorkerAssignment.class));
    } catch (RuntimeException e) {
      // Only the exception's class is logged, because its message could quote a secret.
      log.error("cannot read the server's message: {}", e.getClass().getName());
    } finally {
      inputEnded.countDown();
    }
  }

  /**
   * Stops and starts instances to match the assigned jobs. A changed job starts only after its
   * previous instance has ended.
   */
  private void reconcile(List<AssignedJob> jobs) {
    instances.values().stream()
        .filter(it -> !jobs.contains(it.assignment()))
        .forEach(JobInstance::stop);
    instances.values().removeIf(JobInstance::hasEnded);
    for (AssignedJob job : jobs) {
      instances.computeIfAbsent(
          job.job().name(), _ -> new JobInstance(job, functions, resources, time).start());
    }
  }
}
