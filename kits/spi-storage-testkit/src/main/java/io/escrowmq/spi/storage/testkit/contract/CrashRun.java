package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;

/**
 * One run of a {@link CrashChild}: starts the process, reads its output, and kills it with SIGKILL.
 * The child writes its output to a file, which outlives the process, whereas a pipe is closed when
 * the process is destroyed.
 */
record CrashRun(Process process, Path output, Path errors) {

  /** The number of writer threads in a child. */
  static final int THREADS = 3;

  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /**
   * The parameters of a child.
   *
   * @param durability the durability that its receipts confirm
   * @param environment environment variables for the child, for example {@code LD_PRELOAD}
   */
  record ChildParameters(
      EngineUnderTest engine,
      Path directory,
      Path scratch,
      Durability durability,
      Map<String, String> environment,
      long seed,
      int round,
      List<HoldId> inherited) {

    /** Returns the batches that the given thread writes. */
    CrashPlan plan(int thread) {
      List<HoldId> own = CrashChild.share(inherited, thread, THREADS);
      return new CrashPlan(seed, round, thread, own).withEnvironment(environment);
    }
  }

  /** Starts a child JVM with the class path of this JVM. */
  static CrashRun start(ChildParameters childParameters) throws IOException {
    Path ids = childParameters.scratch().resolve("inherited-ids");
    Files.write(ids, childParameters.inherited().stream().map(HoldId::toString).toList());
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(flagsOfThisJvm());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "-cp"));
    command.add(System.getProperty("java.class.path"));
    command.add(CrashChild.class.getName());
    command.add(childParameters.engine().provider().id());
    command.add(childParameters.directory().toString());
    command.add(childParameters.durability().name());
    command.add(Long.toString(childParameters.seed()));
    command.add(Integer.toString(childParameters.round()));
    command.add(ids.toString());
    Map<String, String> options = childParameters.engine().options(childParameters.directory());
    Path output = childParameters.scratch().resolve("child-" + childParameters.round() + ".txt");
    Path errors =
        childParameters.scratch().resolve("child-" + childParameters.round() + "-errors.txt");
    ProcessBuilder child =
        new ProcessBuilder(command).redirectOutput(output.toFile()).redirectError(errors.toFile());
    child.environment().putAll(childParameters.environment());
    Process process = child.start();
    // Pass the system properties and the engine options through standard input, because they may
    // contain passwords, and every account on the machine can see a command line. The pipe stays
    // open, so that the child can detect the exit of this JVM.
    DataOutputStream pipe = new DataOutputStream(process.getOutputStream());
    writeMap(pipe, securityOfThisJvm());
    writeMap(pipe, options);
    pipe.flush();
    return new CrashRun(process, output, errors);
  }

  private static void writeMap(DataOutputStream pipe, Map<String, String> values)
      throws IOException {
    pipe.writeInt(values.size());
    for (Map.Entry<String, String> value : values.entrySet()) {
      pipe.writeUTF(value.getKey());
      pipe.writeUTF(value.getValue());
    }
  }

  /**
   * Returns the system properties that an engine needs to connect to a database with TLS or
   * Kerberos.
   */
  private static Map<String, String> securityOfThisJvm() {
    return System.getProperties().stringPropertyNames().stream()
        .filter(name -> name.matches("(javax\\.net\\.ssl|(java|javax|sun)\\.security)\\..*"))
        .collect(Collectors.toMap(name -> name, System::getProperty));
  }

  /**
   * Kills the child {@code ms} milliseconds after it started to open its store, whether or not it
   * is ready.
   */
  CrashReport killAfterOpening(long ms) {
    return end(CrashReport.OPENING, ms, this::kill);
  }

  /**
   * Kills the child {@code ms} milliseconds after it has opened its store, but not before its first
   * acknowledgement, which may come later on a slow machine.
   */
  CrashReport killAfterReady(long ms) {
    return end(CrashReport.ACKNOWLEDGED, ms, this::kill);
  }

  /** The actions of a test while the child is running, before it is killed. */
  @FunctionalInterface
  interface Scenario {
    void run(CrashRun child) throws IOException, InterruptedException;
  }

  /** Runs the scenario once the child is ready, and then kills the child. */
  CrashReport killAfter(Scenario scenario) {
    return end(
        CrashReport.ACKNOWLEDGED,
        0,
        () -> {
          scenario.run(this);
          return kill();
        });
  }

  /** Lets the child run for the given time. Fails if the child exits. */
  void runFor(long ms) throws InterruptedException {
    if (process.waitFor(ms, TimeUnit.MILLISECONDS)) {
      throw new AssertionError(
          "the child JVM exited unexpectedly with exit code " + process.exitValue());
    }
  }

  /** Waits until all threads of the child have reported that their batches have completed. */
  void awaitAnswers(Duration timeout) {
    Awaitility.await("every batch has completed")
        .atMost(timeout)
        .until(() ->
            CrashReport.read(output, Files.size(output)).answered().size() == THREADS
                || !process.isAlive());
  }

  private long kill() throws IOException, InterruptedException {
    process.destroyForcibly().waitFor();
    return Files.size(output);
  }

  /**
   * Cuts the power {@code ms} milliseconds after the child started to open its store if {@code
   * whileOpening} is set, and otherwise that long after the store is open. Acknowledgements that
   * the child reports after the cut are ignored, but its attempts still count.
   */
  CrashReport cutPower(PoweredDisk disk, boolean whileOpening, long ms) {
    return end(
        whileOpening ? CrashReport.OPENING : CrashReport.ACKNOWLEDGED,
        ms,
        () -> {
          long bytesBeforeCrash = Files.size(output);
          disk.cutPower();
          process.destroyForcibly().waitFor();
          return bytesBeforeCrash;
        });
  }

  /**
   * Terminates a child, and returns the number of bytes that the child had written to its output by
   * then.
   */
  private interface Termination {
    long terminate() throws IOException, InterruptedException;
  }

  private CrashReport end(String moment, long ms, Termination termination) {
    try {
      awaitOutputLine(moment.equals(CrashReport.OPENING) ? moment : CrashReport.READY);
      if (!process.waitFor(ms, TimeUnit.MILLISECONDS)) {
        awaitOutputLine(moment);
      }
      boolean ended = !process.isAlive();
      CrashReport report = CrashReport.read(output, termination.terminate());
      if (ended || !report.errors().isEmpty()) {
        throw new AssertionError(
            ("the child JVM failed before it was killed: exit code %s, errors %s, standard"
                    + " error:\n%s")
                .formatted(process.exitValue(), report.errors(), Files.readString(errors)));
      }
      return report;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while the child JVM ran", e);
    } catch (IOException e) {
      throw new AssertionError("cannot read the output of the child JVM", e);
    } finally {
      process.destroyForcibly();
    }
  }

  private void awaitOutputLine(String prefix) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> !process.isAlive() || hasOutputLine(prefix));
  }

  /**
   * Returns whether a line of the child's output has the prefix. The file is streamed, because the
   * expected line comes early and the file grows large.
   */
  private boolean hasOutputLine(String prefix) throws IOException {
    try (var lines = Files.lines(output)) {
      return lines.anyMatch(line -> line.startsWith(prefix));
    }
  }

  /**
   * Returns this JVM's flags for module and native access, which the child's engine needs too.
   * Agents and heap sizes are left out.
   */
  private static List<String> flagsOfThisJvm() {
    return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(flag -> flag.startsWith("--"))
        .toList();
  }
}
