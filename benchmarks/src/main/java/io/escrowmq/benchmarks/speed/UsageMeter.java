package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.harness.BenchmarkProcesses;
import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Reads Linux's counters of server processes, and of the block device that holds a directory; see
 * the kernel's {@code Documentation/block/stat.rst}. A process's own {@code write_bytes} is not
 * used, because that counter grows by a whole large folio for each small synced write.
 */
record UsageMeter(List<ProcessHandle> servers, Path directory) {

  private static final int SECTOR_BYTES = 512;
  private static final int SECTORS_READ_FIELD = 2;
  private static final int SECTORS_WRITTEN_FIELD = 6;
  private static final Duration QUIET_WINDOW = Duration.ofMillis(100);
  private static final Duration MAX_QUIET_CPU_TIME = Duration.ofMillis(20);
  private static final int MAX_QUIET_WINDOWS = 20;

  UsageMeter(MeasuredBroker broker) {
    this(broker.processes(), broker.directory());
  }

  /**
   * Returns the counters' current values. The bytes read and written are 0 if the directory is not
   * on a block device.
   */
  ResourceUsage now() throws IOException {
    long compilerNanos = 0;
    for (ProcessHandle server : servers) {
      compilerNanos += BenchmarkProcesses.compilerNanos(server);
    }
    return new ResourceUsage(
        serverNanos(),
        BenchmarkProcesses.cpuNanos(servers.getFirst()),
        compilerNanos,
        BenchmarkProcesses.cpuNanos(ProcessHandle.current()),
        deviceBytes(SECTORS_WRITTEN_FIELD),
        deviceBytes(SECTORS_READ_FIELD));
  }

  /**
   * Waits up to 2 s until the servers are idle, so that their background work is attributed to the
   * measurement that caused it, and does not slow down the measurement of the next server.
   */
  void awaitQuiet() throws InterruptedException {
    for (int i = 0; i < MAX_QUIET_WINDOWS; i++) {
      long before = serverNanos();
      TimeUnit.NANOSECONDS.sleep(QUIET_WINDOW.toNanos());
      if (serverNanos() - before <= MAX_QUIET_CPU_TIME.toNanos() * servers.size()) {
        return;
      }
    }
  }

  private long serverNanos() {
    return servers.stream().mapToLong(BenchmarkProcesses::cpuNanos).sum();
  }

  private long deviceBytes(int field) throws IOException {
    long device = (Long) Files.getAttribute(directory, "unix:dev");
    // Split the device number as glibc's major(3) and minor(3) do.
    long major = (device >>> 8) & 0xFFF;
    long minor = (device & 0xFF) | ((device >>> 12) & 0xFFF00);
    Path counters = Path.of("/sys/dev/block", major + ":" + minor, "stat");
    return Files.exists(counters)
        ? Long.parseLong(Files.readString(counters).strip().split(" +", -1)[field]) * SECTOR_BYTES
        : 0;
  }
}
