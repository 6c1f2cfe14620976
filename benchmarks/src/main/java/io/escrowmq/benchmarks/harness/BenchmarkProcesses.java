package io.escrowmq.benchmarks.harness;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Starts and observes the processes of a benchmark. */
public final class BenchmarkProcesses {
  private BenchmarkProcesses() {}

  /** Returns the path of a program of this JDK, such as {@code java} or {@code jcmd}. */
  public static String jdkTool(String name) {
    return Path.of(System.getProperty("java.home"), "bin", name).toString();
  }

  /** Returns the CPU time that a running process has used so far, in nanoseconds. */
  public static long cpuNanos(ProcessHandle process) {
    return process
        .info()
        .totalCpuDuration()
        .orElseThrow(() -> new IllegalStateException("process " + process.pid() + " has exited"))
        .toNanos();
  }

  /** Returns the CPU time of a process and its single-threaded children, in nanoseconds. */
  public static long cpuNanosWithChildren(ProcessHandle parent) {
    return cpuNanosWithChildren(parent, _ -> true);
  }

  /** Like {@link #cpuNanosWithChildren(ProcessHandle)}, for the children that pass a test. */
  public static long cpuNanosWithChildren(ProcessHandle parent, Predicate<ProcessHandle> counted) {
    return cpuNanos(parent)
        + parent.children().filter(counted).mapToLong(BenchmarkProcesses::singleThreadNanos).sum();
  }

  /** Prefers the scheduler's count, because the times of a process are rounded to 10 ms. */
  private static long singleThreadNanos(ProcessHandle process) {
    long nanos = nanosIfNamed(Path.of("/proc/" + process.pid()), "");
    return nanos > 0 ? nanos : process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
  }

  /** Returns the CPU time of a JVM's JIT compiler in nanoseconds, or 0 except on Linux. */
  public static long compilerNanos(ProcessHandle process) throws IOException {
    return threadNanos(process, " CompilerThre");
  }

  /**
   * Returns the CPU time of the running threads whose name contains a text, or 0 except on Linux.
   */
  public static long threadNanos(ProcessHandle process, String name) throws IOException {
    Path tasks = Path.of("/proc/" + process.pid(), "task");
    if (!Files.exists(tasks)) {
      return 0;
    }
    try (Stream<Path> threads = Files.list(tasks)) {
      return threads.mapToLong(thread -> nanosIfNamed(thread, name)).sum();
    }
  }

  private static long nanosIfNamed(Path thread, String name) {
    try {
      return Files.readString(thread.resolve("comm")).contains(name)
          ? Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", 2)[0])
          : 0;
    } catch (IOException ended) {
      // The thread has ended since the directory was listed.
      return 0;
    }
  }

  /** Returns the CPU time that this process has used so far. */
  public static Duration ownCpuTime() {
    return Duration.ofNanos(
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime());
  }

  /** Returns a TCP port that is unused at the moment. */
  public static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  /**
   * Starts a server and waits until its output contains a text. Kills the server and fails if the
   * text does not appear within the timeout.
   *
   * @param log the file that receives the server's output
   */
  public static Process startServer(
      ProcessBuilder command, Path log, String readyText, Duration timeout)
      throws IOException, InterruptedException {
    Process server = command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!Files.readString(log, StandardCharsets.ISO_8859_1).contains(readyText)) {
      if (server.waitFor(Duration.ofMillis(50)) || System.nanoTime() - deadline > 0) {
        server.destroyForcibly().waitFor();
        throw new IOException("the server did not start; see " + log);
      }
    }
    return server;
  }
}
