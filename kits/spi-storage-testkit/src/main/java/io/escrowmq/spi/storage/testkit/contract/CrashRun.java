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
 * One life of a {@link CrashChild}: started, listened to, killed with SIGKILL. The child speaks
 * into a file: what it wrote there outlives it, while a pipe is closed by whoever destroys the
 * process.
 */
record CrashRun(Process process, Path output, Path errors) {

  /** Threads that write in a child. */
  static final int THREADS = 3;

  private static final Duration PATIENCE = Duration.ofMinutes(3);

  /**
   * What the child is to do.
   *
   * @param durability what its receipts mean
   * @param weakest the same for batches that only reschedule
   * @param environment set for the child, for example {@code LD_PRELOAD}
   */
  record Task(
      EngineUnderTest engine,
      Path directory,
      Path scratch,
      Durability durability,
      Durability weakest,
      Map<String, String> environment,
      long seed,
      int round,
      List<HoldId> inherited) {

    /** What one of its threads writes. */
    CrashPlan plan(int thread) {
      List<HoldId> own = CrashChild.share(inherited, thread, THREADS);
      return new CrashPlan(seed, round, thread, own, weakest);
    }
  }

  /** Starts a child JVM with the class path of this one. */
  static CrashRun start(Task task) throws IOException {
    Path ids = task.scratch().resolve("inherited-ids");
    Files.write(ids, task.inherited().stream().map(HoldId::toString).toList());
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(flagsOfThisJvm());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "-cp"));
    command.add(System.getProperty("java.class.path"));
    command.add(CrashChild.class.getName());
    command.add(task.engine().provider().id());
    command.add(task.directory().toString());
    command.add(task.durability().name());
    command.add(task.weakest().name());
    command.add(Long.toString(task.seed()));
    command.add(Integer.toString(task.round()));
    command.add(ids.toString());
    Map<String, String> options = task.engine().options(task.directory());
    Path output = task.scratch().resolve("child-" + task.round() + ".txt");
    Path errors = task.scratch().resolve("child-" + task.round() + "-errors.txt");
    ProcessBuilder child =
        new ProcessBuilder(command).redirectOutput(output.toFile()).redirectError(errors.toFile());
    child.environment().putAll(task.environment());
    Process process = child.start();
    // Both may have passwords, and every account of the machine can see a command line. The pipe
    // stays open: by its end the child knows that this JVM is gone.
    DataOutputStream pipe = new DataOutputStream(process.getOutputStream());
    tell(pipe, securityOfThisJvm());
    tell(pipe, options);
    pipe.flush();
    return new CrashRun(process, output, errors);
  }

  private static void tell(DataOutputStream pipe, Map<String, String> values) throws IOException {
    pipe.writeInt(values.size());
    for (Map.Entry<String, String> value : values.entrySet()) {
      pipe.writeUTF(value.getKey());
      pipe.writeUTF(value.getValue());
    }
  }

  /** System properties by which an engine reaches a database with TLS or Kerberos. */
  private static Map<String, String> securityOfThisJvm() {
    return System.getProperties().stringPropertyNames().stream()
        .filter(name -> name.matches("(javax\\.net\\.ssl|(java|javax|sun)\\.security)\\..*"))
        .collect(Collectors.toMap(name -> name, System::getProperty));
  }

  /** Kills the child this long after it began to open its store, ready or not. */
  CrashReport killAfterOpening(long ms) {
    return end(CrashReport.OPENING, ms, this::kill);
  }

  /**
   * Kills the child this long after it was ready, or later, on a slow machine: something happened.
   */
  CrashReport killAfterReady(long ms) {
    return end(CrashReport.ACKNOWLEDGED, ms, this::kill);
  }

  /** What happens around a child that works, until it is killed. */
  @FunctionalInterface
  interface Life {
    void live(CrashRun child) throws IOException, InterruptedException;
  }

  /** Kills the child at the end of a life that begins when it is ready. */
  CrashReport killAfter(Life life) {
    return end(
        CrashReport.ACKNOWLEDGED,
        0,
        () -> {
          life.live(this);
          return kill();
        });
  }

  /** Lets the child go on for a while. */
  void rest(long ms) throws InterruptedException {
    if (process.waitFor(ms, TimeUnit.MILLISECONDS)) {
      throw new AssertionError("the child JVM ended by itself, exit code " + process.exitValue());
    }
  }

  /** Returns when all threads of the child said that everything was answered. */
  void awaitAnswers(Duration patience) {
    Awaitility.await("every batch is answered")
        .atMost(patience)
        .until(() ->
            CrashReport.read(output, Files.size(output)).answered().size() == THREADS
                || !process.isAlive());
  }

  private long kill() throws IOException, InterruptedException {
    process.destroyForcibly().waitFor();
    return Files.size(output);
  }

  /**
   * Cuts the power this long after the child began to open its store or, if it is to work, after it
   * was ready. What it says after the cut is no acknowledgement any more, but it may have begun to
   * write.
   */
  CrashReport cutPower(PoweredDisk disk, boolean whileOpening, long ms) {
    return end(
        whileOpening ? CrashReport.OPENING : CrashReport.ACKNOWLEDGED,
        ms,
        () -> {
          long said = Files.size(output);
          disk.cutPower();
          process.destroyForcibly().waitFor();
          return said;
        });
  }

  /** How a child ends; answers how many bytes it had said by then. */
  private interface End {
    long come() throws IOException, InterruptedException;
  }

  private CrashReport end(String moment, long ms, End end) {
    try {
      awaitWords(moment.equals(CrashReport.OPENING) ? moment : CrashReport.READY);
      if (!process.waitFor(ms, TimeUnit.MILLISECONDS)) {
        awaitWords(moment);
      }
      boolean ended = !process.isAlive();
      CrashReport report = CrashReport.read(output, end.come());
      if (ended || !report.complaints().isEmpty()) {
        throw new AssertionError(
            ("the child JVM did not live until its end was made: exit code %s, complaints %s,"
                    + " standard error:\n%s")
                .formatted(process.exitValue(), report.complaints(), Files.readString(errors)));
      }
      return report;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while the child JVM ran", e);
    } catch (IOException e) {
      throw new AssertionError("cannot read what the child JVM said", e);
    } finally {
      process.destroyForcibly();
    }
  }

  private void awaitWords(String beginning) {
    Awaitility.await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> !process.isAlive() || hasSaid(beginning));
  }

  /** The words we wait for come early in a file that grows long. */
  private boolean hasSaid(String beginning) throws IOException {
    try (var lines = Files.lines(output)) {
      return lines.anyMatch(line -> line.startsWith(beginning));
    }
  }

  /** Access flags that engines need, but no agents and no heap sizes. */
  private static List<String> flagsOfThisJvm() {
    return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(flag -> flag.startsWith("--"))
        .toList();
  }
}
