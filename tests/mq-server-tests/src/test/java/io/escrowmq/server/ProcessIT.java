package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.CliRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the behaviour that needs a separate process: the ready line, exit codes, signals, and locks
 * between processes.
 */
final class ProcessIT {

  /** The JVM's exit code after SIGTERM, once its shutdown hooks have run. */
  private static final int ENDED_BY_SIGTERM = 143;

  @TempDir private Path directory;

  @Test
  void startsServesAndStopsOnSigterm(@TempDir Path logs) throws Exception {
    Path classes = logs.resolve("classes.log");
    try (ServerProcess server =
        ServerProcess.start(
            List.of("-Xlog:class+load:file=" + classes + "::filecount=0"),
            directory,
            "--escrowmq.storage.type=commitlog")) {
      String ready = server.awaitLine("EscrowMQ ready");
      System.out.println(ready);
      assertThat(server.lines())
          .noneMatch(line -> line.matches("(?i).*\\b(warn|warning|error)\\b.*"));
      assertThat(ready)
          .contains(" nameServer=127.0.0.1:")
          .contains(" remoting=127.0.0.1:")
          .contains(" http=127.0.0.1:")
          .contains(" started-in=");
      assertThat(directory.resolve("endpoints.json")).exists();
      assertThat(CliRun.of("cluster", "show", "--data", directory.toString()).out())
          .containsPattern("survives +server kill, power cut");
      aSecondServerIsRefused(server.pid());
      withoutJobsNoSqlCodeRuns(server.pid(), classes);
      server.terminate();
      server.awaitLine("EscrowMQ stopped");
      assertThat(server.awaitExit()).isEqualTo(ENDED_BY_SIGTERM);
      assertThat(server.errors()).isEmpty();
      assertThat(directory.resolve("endpoints.json")).doesNotExist();
    }
    theStoreDoesNotBecomeDisposable();
  }

  private void theStoreDoesNotBecomeDisposable() throws Exception {
    try (ServerProcess mistaken =
        ServerProcess.start(
            directory, "--escrowmq.storage.type=commitlog", "--escrowmq.disposable=true")) {
      assertThat(mistaken.awaitExit()).isEqualTo(1);
      assertThat(mistaken.errors())
          .contains("the store is durable", "Choose another directory with --data")
          .doesNotContain("\tat ");
    }
  }

  private void withoutJobsNoSqlCodeRuns(long pid, Path classes) throws Exception {
    assertThat(CliRun.of("sql", "list", "--data", directory.toString()).out())
        .contains("There are no jobs");
    assertThat(ProcessHandle.of(pid).orElseThrow().children()).isEmpty();
    assertThat(Files.readAllLines(classes))
        .anyMatch(it -> it.contains(".JobSupervisor "))
        .noneMatch(
            Pattern.compile("org.apache.calcite|io.escrowmq.(sql|job.worker)\\.").asPredicate());
  }

  private void aSecondServerIsRefused(long owner) throws Exception {
    try (ServerProcess second =
        ServerProcess.start(directory, "--escrowmq.storage.type=commitlog")) {
      assertThat(second.awaitExit()).isEqualTo(1);
      assertThat(second.errors())
          .startsWith("EscrowMQ did not start")
          .contains("what:    The store cannot be opened")
          .contains("is open in process " + owner)
          .doesNotContain("\tat ");
      assertThat(directory.resolve("endpoints.json")).exists();
    }
  }

  @Test
  void anUnknownKeyIsExitCode1WithoutStackTrace() throws Exception {
    try (ServerProcess server = ServerProcess.start(directory, "--escrowmq.data-dirr=x")) {
      assertThat(server.awaitExit()).isEqualTo(1);
      assertThat(server.errors())
          .contains("Did you mean 'escrowmq.data-dir'?")
          .doesNotContain("\tat ");
    }
  }

  @Test
  void aHeapThatIsTooSmallIsRefusedWithTheNeededSize() throws Exception {
    try (ServerProcess server = ServerProcess.start(List.of("-Xmx24m"), directory)) {
      assertThat(server.awaitExit()).isEqualTo(1);
      assertThat(server.errors())
          .contains("the heap has 24 MB", "MQ_HEAP=64m")
          .doesNotContain("\tat ");
    }
  }
}
