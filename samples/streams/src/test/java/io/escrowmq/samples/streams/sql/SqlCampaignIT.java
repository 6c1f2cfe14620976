package io.escrowmq.samples.streams.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.samples.streams.sql.SqlScenario.Fault;
import io.escrowmq.server.process.MemberSettings;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The demo's jobs under random faults. The property {@code escrowmq.rounds} sets the number of
 * kills on each engine, and {@code escrowmq.minutes} ends them earlier. A quarter of the kills hit
 * a server, which also ends its worker.
 */
@Tag("campaign")
@Timeout(value = 3, unit = TimeUnit.HOURS)
final class SqlCampaignIT {
  private static final int KILLS = Integer.getInteger("escrowmq.rounds", 70);
  private static final Duration MAX_DURATION =
      Duration.ofMinutes(Long.getLong("escrowmq.minutes", 150));
  private static final Path WORKER_BUILD = Path.of("../../core/job-worker/target");

  private static String classCacheOption;

  private final long seed = Long.getLong("escrowmq.seed", System.nanoTime());
  private final Path folder = ServerProcess.newFolder("sql-campaign").toAbsolutePath();
  private final List<ServerProcess> servers = new ArrayList<>();

  /** Records a class cache (JEP 483), because the campaign starts hundreds of workers. */
  @BeforeAll
  static void recordWorkerClasses(@TempDir Path caches) throws Exception {
    Path cache = Path.of("target", "sql-worker.aot").toAbsolutePath();
    long builtMs =
        Stream.of("job-worker.jar", "lib")
            .mapToLong(it -> WORKER_BUILD.resolve(it).toFile().lastModified())
            .max()
            .orElseThrow();
    if (cache.toFile().lastModified() < builtMs) {
      List<String> command = new ArrayList<>(recordWorker(caches));
      command.replaceAll(it -> it.replace("AOTMode=record", "AOTMode=create"));
      command.add(1, "-XX:AOTCache=" + cache);
      Path log = caches.resolve("create.log");
      int status =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start()
              .waitFor();
      assertThat(status).as(Files.readString(log)).isZero();
    }
    classCacheOption = "-XX:AOTCache=" + cache;
  }

  /** Runs a worker that records its classes, and returns its command. */
  private static List<String> recordWorker(Path caches) throws Exception {
    classCacheOption = "-XX:AOTMode=record -XX:AOTConfiguration=" + caches.resolve("worker.config");
    SqlCampaignIT training = new SqlCampaignIT();
    try (DemoDestinations destinations = new DemoDestinations(training.folder);
        SqlScenario scenario = training.start(List.of(List.of()), destinations)) {

      ServerProcess server = training.servers.get(0);
      scenario.inject(Fault.FAIL_WEB_HOOK, server);
      ProcessHandle worker = SqlScenario.workerOf(server).orElseThrow();
      worker
          .parent()
          .orElseThrow()
          .children()
          .filter(it -> !it.equals(worker))
          .forEach(ProcessHandle::destroyForcibly);
      ProcessHandle.Info info = worker.info();
      // A server that stops gracefully would not give its worker the time to write the file.
      server.kill();
      await().atMost(Duration.ofMinutes(5)).until(() -> worker.info().command().isEmpty());
      return Stream.concat(info.command().stream(), Stream.of(info.arguments().orElseThrow()))
          .toList();
    } finally {
      training.stopServers();
    }
  }

  @AfterEach
  void stopServers() {
    servers.forEach(ServerProcess::close);
  }

  @Test
  void resultsAreExactOnTheCommitlog() throws Exception {
    assertExact("commitlog", List.of(List.of()));
  }

  @Test
  void resultsAreExactOnPostgres() throws Exception {
    try (DevPostgres postgres = DevPostgres.start()) {
      assertExact(
          "PostgreSQL",
          List.of(
              List.of(
                  "--escrowmq.storage.type=jdbc",
                  "--escrowmq.storage.jdbc.url=" + postgres.url("jobs"))));
    }
  }

  @Test
  void resultsAreExactOnThreeReplicatingServers() throws Exception {
    assertExact("raft", MemberSettings.of(3));
  }

  /** Shows that the comparison detects duplicates, and that the inbox prevents them. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void redeliveredRowsAreExactOnlyWithTheInbox(boolean keepsInbox) throws Exception {
    try (DemoDestinations destinations = new DemoDestinations(folder);
        SqlScenario scenario = start(List.of(List.of()), destinations)) {
      if (!keepsInbox) {
        destinations.execute("delete from escrow_inbox");
      }
      assertThat(
              servers
                  .get(0)
                  .request(
                      "POST",
                      "/api/v1/groups/books-unpaid/offset-resets",
                      "{\"topic\":\"unpaid\",\"to\":\"EARLIEST\"}"))
          .contains("\"applied\":true");
      assertThat(scenario.finish()).isEqualTo(keepsInbox);
    }
  }

  private void assertExact(String engine, List<List<String>> members) throws Exception {
    Random random = new Random(seed);
    try (DemoDestinations destinations = new DemoDestinations(folder);
        SqlScenario scenario = start(members, destinations)) {
      long deadlineNanos = System.nanoTime() + MAX_DURATION.toNanos();
      for (int kill = 0; kill < KILLS && System.nanoTime() - deadlineNanos < 0; kill++) {
        if (kill % 4 == 0) {
          scenario.inject(
              kill % 8 == 0 ? Fault.CHANGE_SCRIPTS : Fault.FAIL_WEB_HOOK, servers.get(0));
        }
        List<ServerProcess> working =
            await()
                .atMost(Duration.ofMinutes(1))
                .until(
                    () ->
                        servers.stream()
                            .filter(it -> SqlScenario.workerOf(it).isPresent())
                            .toList(),
                    it -> !it.isEmpty());
        scenario.inject(
            random.nextInt(4) > 0 ? Fault.KILL_WORKER : Fault.KILL_SERVER,
            working.get(random.nextInt(working.size())));
        System.out.printf("%s: %d of %d kills%n", engine, kill + 1, KILLS);
      }
      assertThat(scenario.finish()).as("seed %d", seed).isTrue();
    }
  }

  private SqlScenario start(List<List<String>> members, DemoDestinations destinations)
      throws Exception {
    System.out.println("seed " + seed);
    List<CompletableFuture<ServerProcess>> starting = new ArrayList<>();
    for (List<String> member : members) {
      List<String> settings = new ArrayList<>(member);
      settings.addAll(
          List.of(
              destinations.setting(),
              "--escrowmq.jobs.plan-timeout=2m",
              "--escrowmq.jobs.java-options=-XX:TieredStopAtLevel=1 " + classCacheOption));
      Path data = folder.resolve("server-" + starting.size());
      // Replicating servers wait for each other.
      starting.add(
          CompletableFuture.supplyAsync(
              () -> ServerProcess.startQuickly(ServerProcess.jar(), data, settings),
              task -> new Thread(task).start()));
    }
    starting.forEach(server -> servers.add(server.join()));
    SqlScenario scenario = new SqlScenario(servers, destinations, seed, System.out);
    scenario.start();
    return scenario;
  }
}
