package io.escrowmq.crash;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;

/** Makes fsync and fdatasync of a running process fail, through strace's system call injection. */
final class SyncFault implements AutoCloseable {

  private final Process strace;
  private final Path trace;

  private SyncFault(Process strace, Path trace) {
    this.strace = strace;
    this.trace = trace;
  }

  /**
   * Attaches to the process. Skips the calling test if the machine has no strace, or does not let
   * this user attach to the server.
   *
   * @param when strace's expression: {@code 3} for the third call only, {@code 3+} from the third
   *     on
   */
  static SyncFault attach(long pid, String when, Path directory) {
    if (!isInstalled()) {
      return leaveOut("strace: apt-get install strace (dnf install strace)");
    }
    try {
      Path trace = Files.createTempFile(directory, "strace", ".txt");
      Path messages = Files.createTempFile(directory, "strace", ".log");
      Process strace =
          new ProcessBuilder(
                  List.of(
                      "strace",
                      "-f",
                      "-p",
                      Long.toString(pid),
                      "-o",
                      trace.toString(),
                      "-e",
                      "trace=fsync,fdatasync",
                      "-e",
                      "inject=fsync,fdatasync:error=EIO:when=" + when))
              .redirectErrorStream(true)
              .redirectOutput(messages.toFile())
              .start();
      Awaitility.await("strace attached to " + pid)
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofMillis(20))
          .until(() -> !strace.isAlive() || Files.readString(messages).contains("attached"));
      if (Files.readString(messages).contains("Operation not permitted")) {
        return leaveOut("the right to trace processes: run them as root");
      }
      return new SyncFault(strace, trace);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isInstalled() {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, "strace")));
  }

  /** Skips the test, and prints a line that {@code ./mq test} repeats in its summary. */
  private static SyncFault leaveOut(String missing) {
    System.out.println("left out: SyncFaultIT (disks that fail to sync) needs " + missing);
    return Assumptions.abort("needs " + missing);
  }

  /** True once at least one call was made to fail. */
  boolean hasFired() {
    try {
      return Files.readString(trace).contains("INJECTED");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    strace.destroy();
    try {
      if (!strace.waitFor(10, TimeUnit.SECONDS)) {
        strace.destroyForcibly();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
