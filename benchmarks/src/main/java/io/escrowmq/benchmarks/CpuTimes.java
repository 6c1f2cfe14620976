package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.server.process.ServerProcess;
import java.time.Duration;

/**
 * The CPU time used by an application, its database and the server.
 *
 * @param application the CPU time of this process
 */
record CpuTimes(Duration application, Duration database, Duration server) {

  /**
   * Returns the CPU time used so far.
   *
   * @param database the parent process of the database, whose children serve the connections
   */
  static CpuTimes now(ProcessHandle database, ServerProcess server) {
    return new CpuTimes(
        BenchmarkProcesses.ownCpuTime(),
        database
            .descendants()
            .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
            .reduce(Duration.ZERO, Duration::plus),
        server.cpuTime());
  }

  CpuTimes plus(CpuTimes other) {
    return new CpuTimes(
        application.plus(other.application),
        database.plus(other.database),
        server.plus(other.server));
  }

  CpuTimes since(CpuTimes before) {
    return new CpuTimes(
        application.minus(before.application),
        database.minus(before.database),
        server.minus(before.server));
  }
}
