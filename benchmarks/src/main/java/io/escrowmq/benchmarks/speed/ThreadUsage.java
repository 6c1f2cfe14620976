package io.escrowmq.benchmarks.speed;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The CPU time and the context switches of one thread, or of the threads of one name; see the
 * kernel's {@code Documentation/scheduler/sched-stats.rst}.
 *
 * @param name the first 15 characters of the name, without numbers
 * @param switches how often a thread got a processor, which is mostly after a wake-up
 */
record ThreadUsage(String name, long nanos, long switches) {

  /** Reads the counters of all running threads, by their directories in {@code /proc}. */
  static Map<Path, ThreadUsage> read(List<ProcessHandle> processes) throws IOException {
    Map<Path, ThreadUsage> threads = new HashMap<>();
    for (ProcessHandle process : processes) {
      try (Stream<Path> tasks = Files.list(Path.of("/proc/" + process.pid(), "task"))) {
        for (Path task : tasks.toList()) {
          try {
            threads.put(task, read(task));
          } catch (IOException e) {
            if (Files.exists(task)) { // otherwise the thread has just ended
              throw e;
            }
          }
        }
      }
    }
    return threads;
  }

  private static ThreadUsage read(Path task) throws IOException {
    String name = Files.readString(task.resolve("comm")).strip().replaceAll("[-#]?\\d+", "");
    String[] fields = Files.readString(task.resolve("schedstat")).strip().split(" ", -1);
    return new ThreadUsage(name, Long.parseLong(fields[0]), Long.parseLong(fields[2]));
  }

  /** Returns the usage of each thread between two readings. Threads that have ended are missing. */
  static List<ThreadUsage> between(Map<Path, ThreadUsage> before, Map<Path, ThreadUsage> after) {
    ThreadUsage none = new ThreadUsage("", 0, 0);
    return after.entrySet().stream()
        .map(thread -> thread.getValue().since(before.getOrDefault(thread.getKey(), none)))
        .toList();
  }

  private ThreadUsage since(ThreadUsage earlier) {
    return new ThreadUsage(name, nanos - earlier.nanos, switches - earlier.switches);
  }

  ThreadUsage plus(ThreadUsage other) {
    return new ThreadUsage(name, nanos + other.nanos, switches + other.switches);
  }

  boolean isCompiler() {
    return name.contains(" CompilerThre");
  }
}
