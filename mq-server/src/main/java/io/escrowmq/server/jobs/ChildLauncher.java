package io.escrowmq.server.jobs;

import io.escrowmq.server.settings.JobSettings;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Starts the two child JVMs for SQL jobs: the worker, which runs jobs, and the planner, which
 * compiles scripts and runs them on sample messages.
 */
record ChildLauncher(JobSettings settings) {
  /**
   * The possible paths of the child processes' jar, relative to the folder of the server's jar. The
   * first applies in an installation, the second in a source tree.
   */
  private static final List<String> WORKER_JARS =
      List.of("worker/job-worker.jar", "../../core/job-worker/target/job-worker.jar");

  private static final List<String> INHERITED_PROPERTIES =
      List.of("java.io.tmpdir", "javax.net.ssl.trustStore", "javax.net.ssl.trustStoreType");
  private static final List<String> JVM_OPTIONS =
      List.of(
          "-XX:+ExitOnOutOfMemoryError",
          "-XX:+DisplayVMOutputToStderr",
          "-XX:+UseCompactObjectHeaders",
          "-XX:-UsePerfData",
          "--enable-native-access=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow");

  ChildProcess startPlanner(Consumer<String> lines) throws IOException {
    return new ChildProcess(
        "planner", command("planner", List.of("-XX:TieredStopAtLevel=1")), lines);
  }

  ChildProcess startWorker(Path timeSliceFile, Consumer<String> lines) throws IOException {
    List<String> command = command("worker", List.of());
    command.add(timeSliceFile.toString());
    return new ChildProcess("worker", command, lines);
  }

  private List<String> command(String role, List<String> options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("-Xmx" + settings.heap().toKilobytes() + "k");
    command.addAll(JVM_OPTIONS);
    command.addAll(options);
    if (!settings.javaOptions().matches(".*\\+Use\\w+GC\\b.*")) {
      command.add("-XX:+UseSerialGC");
    }
    for (String name : INHERITED_PROPERTIES) {
      Optional.ofNullable(System.getProperty(name))
          .ifPresent(value -> command.add("-D" + name + "=" + value));
    }
    Arrays.stream(settings.javaOptions().split("\\s+", -1))
        .filter(option -> !option.isEmpty())
        .forEach(command::add);
    command.addAll(
        List.of(
            "-jar", workerJar().toString(), role, Objects.toString(settings.functionsDir(), "")));
    return command;
  }

  /**
   * Returns the server's jar as the class path names it. The code source is only the fallback: with
   * an AOT cache, it names the folder in which the cache was created, even after a copy or a move.
   */
  static Path serverJar(Path codeSource, String classPath) throws IOException {
    for (String entry : classPath.split(File.pathSeparator, -1)) {
      if (entry.endsWith(".jar") && Path.of(entry).endsWith(codeSource.getFileName())) {
        return Path.of(entry).toRealPath();
      }
    }
    return codeSource;
  }

  private static Path workerJar() throws IOException {
    Path codeSource;
    try {
      codeSource =
          Path.of(ChildLauncher.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException | RuntimeException e) {
      throw new IOException("the server's own jar cannot be located", e);
    }
    Path server = serverJar(codeSource, System.getProperty("java.class.path"));
    return WORKER_JARS.stream()
        .map(server::resolveSibling)
        .map(Path::normalize)
        .filter(Files::isRegularFile)
        .findFirst()
        .orElseThrow(() ->
            new IOException(
                server.resolveSibling(WORKER_JARS.getFirst())
                    + " is missing. Install the complete package; in a source tree, './mq sql list' builds the file"));
  }
}
