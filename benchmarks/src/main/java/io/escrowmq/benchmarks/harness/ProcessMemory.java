package io.escrowmq.benchmarks.harness;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The memory usage of another JVM.
 *
 * @param heapBytes the heap in use after a full garbage collection
 * @param privateBytes the resident anonymous memory, which no file backs, including the whole heap
 */
public record ProcessMemory(double heapBytes, double privateBytes) {

  private static final Pattern LIVE_BYTES =
      Pattern.compile("^Total\\s+\\d+\\s+(\\d+)", Pattern.MULTILINE);

  /** Reads the memory usage of a process on Linux. */
  public static ProcessMemory of(long pid) throws IOException, InterruptedException {
    return new ProcessMemory(liveHeapBytes(pid), (double) statusBytes(pid, "RssAnon"));
  }

  /**
   * Returns the heap bytes in use after a full garbage collection. Blocks until the collection is
   * complete.
   */
  public static double liveHeapBytes(long pid) throws IOException, InterruptedException {
    String histogram = jcmd(pid, "GC.class_histogram");
    Matcher total = LIVE_BYTES.matcher(histogram);
    if (!total.find()) {
      throw new IOException("no total in the class histogram: " + histogram);
    }
    return Double.parseDouble(total.group(1));
  }

  /** Runs a diagnostic command in another JVM and returns the command's output. */
  public static String jcmd(long pid, String command) throws IOException, InterruptedException {
    Process jcmd =
        new ProcessBuilder(BenchmarkProcesses.jdkTool("jcmd"), Long.toString(pid), command)
            .redirectErrorStream(true)
            .start();
    String output = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int status = jcmd.waitFor();
    if (status != 0) {
      throw new IOException("jcmd exited with status " + status + ": " + output);
    }
    return output;
  }

  /**
   * Returns the size in bytes that a line of {@code /proc/PID/status} reports, such as {@code
   * VmRSS}.
   */
  public static long statusBytes(long pid, String name) throws IOException {
    Path status = Path.of("/proc/" + pid, "status");
    for (String line : Files.readAllLines(status)) {
      if (line.startsWith(name + ":")) {
        return Long.parseLong(line.replaceAll("\\D", "")) * 1_024;
      }
    }
    throw new IOException("no " + name + " in " + status);
  }
}
