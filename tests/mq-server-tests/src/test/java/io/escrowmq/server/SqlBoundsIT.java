package io.escrowmq.server;

import static io.escrowmq.server.SqlTestServer.ADMIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A script or a Java function that takes all time or all memory harms neither the server nor the
 * other jobs. The limit on their pause needs a free core.
 */
@Tag("campaign")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class SqlBoundsIT {
  private static final Duration MAX_PAUSE = Duration.ofSeconds(10);
  private static final String FUNCTION =
      """
      import java.util.*;

      public class Risky implements io.escrowmq.sql.SqlFunction {
        public String name() { return "RISKY"; }
        public List<String> parameterTypes() { return List.of("STRING"); }
        public String resultType() { return "STRING"; }

        public Object apply(List<Object> arguments) {
          System.out.println("{ a function may print");
          List<byte[]> memory = new ArrayList<>();
          while (arguments.contains("hang")) java.util.concurrent.locks.LockSupport.park();
          while (arguments.contains("fill")) memory.add(new byte[1 << 20]);
          return arguments.get(0) + "!";
        }
      }
      """;

  @TempDir private static Path folder;
  private static SqlTestServer server;

  @BeforeAll
  static void start() throws IOException {
    Path classes = folder.resolve("classes");
    Path functions = Files.createDirectories(folder.resolve("functions"));
    Files.writeString(
        Files.createDirectories(classes.resolve("META-INF/services"))
            .resolve("io.escrowmq.sql.SqlFunction"),
        "Risky");
    run(
        "javac",
        "-cp",
        "../../core/job-worker/target/job-worker.jar",
        "-d",
        classes.toString(),
        Files.writeString(folder.resolve("Risky.java"), FUNCTION).toString());
    run("jar", "cf", functions.resolve("risky.jar").toString(), "-C", classes.toString(), ".");
    server =
        SqlTestServer.start(
            folder,
            "--escrowmq.jobs.functions-dir=" + functions,
            "--escrowmq.jobs.slice-timeout=8s");
  }

  private static void run(String tool, String... arguments) {
    assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
        .isZero();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void nestedExpressionsRunUpToTheLimitAndAreRefusedBeyondIt() throws Exception {
    server.send("numbers", "{'n':5}");
    // Unlike the command line, this request has no timeout for the planner's start.
    assertThat(server.get("/api/v1/topics/numbers/columns")).contains("CREATE TABLE");
    assertThat(server.admin("sql try -e", nestedNullIf(28))).contains("m\n5\n");
    assertThat(server.mq(ADMIN, "sql try -e", nestedNullIf(33))).startsWith("2 ").contains("32");
    assertThat(server.admin("sql try -e", "SELECT n + 1 AS m FROM numbers")).contains("m\n6\n");
  }

  private static String nestedNullIf(int depth) {
    return "SELECT " + "NULLIF(".repeat(depth) + "n" + ", 1)".repeat(depth) + " AS m FROM numbers";
  }

  @ParameterizedTest
  @CsvSource({"hang, did not finish, time slice", "fill, out of memory, out of memory"})
  void onlyTheJobWithTheFaultyFunctionFails(String fault, String plannerError, String workerError)
      throws Exception {
    String innocent = "beside_" + fault;
    server.send(fault, "{'word':'" + fault + "'}");
    server.send(innocent, "{'word':'before'}");
    assertThat(server.mq(ADMIN, "sql try -e", "SELECT RISKY(word) AS word FROM " + fault))
        .contains(plannerError);
    long earlierExits = server.workerExits();
    List<Duration> pauses = new ArrayList<>();
    for (String job : List.of(innocent, fault)) {
      server.admin(
          "sql apply " + job + " -e",
          "CREATE TABLE %1$s (word STRING); INSERT INTO %1$s_out SELECT RISKY(word) AS word FROM %1$s;"
              .formatted(job));
    }

    List<String> expected = new ArrayList<>(List.of("{'word':'before!'}"));
    for (int exit = 1; exit <= 3; exit++) {
      long exits = earlierExits + exit;
      await()
          .atMost(Duration.ofMinutes(4))
          .until(() -> {
            assertThat(server.get("/actuator/health")).contains("UP");
            return server.workerExits() >= exits;
          });
      long exitNanos = System.nanoTime();
      server.send(innocent, "{'word':'" + exit + "'}");
      expected.add("{'word':'" + exit + "!'}");
      server.awaitBodies(innocent + "_out", expected.toArray(String[]::new));
      Duration pause = Duration.ofNanos(System.nanoTime() - exitNanos);
      System.out.printf(
          "%s: the other job continued %d ms after exit %d%n", fault, pause.toMillis(), exit);
      assertThat(server.workerExits()).as("exits before the other job continued").isEqualTo(exits);
      pauses.add(pause);
    }
    server.awaitJob(fault, "FAILED", workerError);
    assertThat(server.get("/api/v1/overview")).contains("JOB_UNHEALTHY", "Job " + fault);
    assertThat(pauses).allSatisfy(it -> assertThat(it).isLessThan(MAX_PAUSE));
  }
}
