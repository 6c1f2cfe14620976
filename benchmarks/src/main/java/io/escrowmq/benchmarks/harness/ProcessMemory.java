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

  private static final Pattern PRIVATE_KIB =
      Pattern.compile("^RssAnon:\\s+(\\d+) kB", Pattern.MULTILINE);

  /** Reads the memory usage of a process on Linux. */
  public static ProcessMemory of(long pid) throws IOException, InterruptedException {
    double heap = liveHeapBytes(pid);
    String status = Files.readString(Path.of("/proc", Long.toString(pid), "status"));
    return new ProcessMemory(heap, number(PRIVATE_KIB, status) * 1024);
  }

  /**
   * Returns the heap bytes in use after a full garbage collection. Blocks until the collection is
   * complete.
   */
  public static double liveHeapBytes(long pid) throws IOException, InterruptedException {
    Process jcmd =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                Long.toString(pid),
                "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    String output = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int status = jcmd.waitFor();
    if (status != 0) {
      throw new IOException("jcmd exited with status " + status + ": " + output);
    }
    return number(LIVE_BYTES, output);
  }

  private static double number(Pattern pattern, String text) throws IOException {
    Matcher found = pattern.matcher(text);
    if (!found.find()) {
      throw new IOException("no " + pattern + " in " + text);
    }
    return Double.parseDouble(found.group(1));
  }
}
