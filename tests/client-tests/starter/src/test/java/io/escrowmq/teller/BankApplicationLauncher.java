package io.escrowmq.teller;

import io.escrowmq.teller.CrashInjector.Step;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.spi.ToolProvider;

/**
 * Starts the processes of an application. After a training run, they start in a third of the time.
 */
final class BankApplicationLauncher {

  private final Class<?> application;
  private final Path log;
  private final String classPath;
  private final Path startCache;
  private final Path home;

  /**
   * Creates a launcher without starting a process.
   *
   * @param directory the folder for the log and the class cache
   */
  BankApplicationLauncher(Path directory, Class<?> application) throws IOException {
    this.application = application;
    this.log = directory.resolve("teller.log");
    this.classPath = packed(directory);
    this.startCache = directory.resolve("teller.aot");
    this.home = directory.resolve("home");
  }

  /** Returns the file with the output of all processes. */
  Path log() {
    return log;
  }

  /** Returns the home directory of the processes. */
  Path home() {
    return home;
  }

  /** Starts a training run, which writes the AOT class cache when it is stopped cleanly. */
  Process rehearse(Map<String, String> settings) throws IOException {
    return start("-XX:AOTCacheOutput=" + startCache, settings, Step.NEVER, 1);
  }

  /**
   * Starts a process.
   *
   * @param settings the application's properties
   * @param times how often the process reaches the step before it halts there
   */
  Process start(Map<String, String> settings, Step step, int times) throws IOException {
    // The JVM also starts if the cache is missing or stale.
    return start("-XX:AOTCache=" + startCache, settings, step, times);
  }

  private Process start(String cache, Map<String, String> settings, Step step, int times)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m", cache));
    command.add("-Duser.home=" + home);
    command.add("-Dstep=" + step);
    command.add("-Dtimes=" + times);
    command.addAll(List.of("-cp", classPath));
    command.add(application.getName());
    settings.forEach((name, value) -> command.add("--" + name + "=" + value));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
        .start();
  }

  /**
   * Returns this JVM's class path with directories packed into jars, because the AOT cache supports
   * only jars.
   */
  private static String packed(Path directory) throws IOException {
    // Surefire has the whole class path there, and only a jar that names it in the usual place.
    String classes = System.getProperty("java.class.path");
    List<String> entries = new ArrayList<>();
    for (String entry :
        System.getProperty("surefire.test.class.path", classes).split(File.pathSeparator, -1)) {
      Path path = Path.of(entry);
      if (entry.isEmpty()) {
        continue; // Surefire's list ends with a separator
      }
      if (Files.isDirectory(path)) {
        Path jar = directory.resolve("classes-" + entries.size() + ".jar");
        ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
        String[] task = {"--create", "--file", jar.toString(), "-C", entry, "."};
        if (tool.run(System.out, System.err, task) != 0) {
          throw new IOException("cannot pack " + entry);
        }
        entries.add(jar.toString());
      } else if (Files.exists(path)) {
        entries.add(entry);
      }
    }
    return String.join(File.pathSeparator, entries);
  }
}
