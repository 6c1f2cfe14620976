package io.escrowmq.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the programs that were written for earlier releases. If one fails, correct the product,
 * never the program. A program's folder is named {@code COMMIT}, or {@code COMMIT_2} for a
 * release's second program. The output of each program is in {@code target/runs}.
 */
final class FrozenProgramsIT {

  private static final Path RELEASES = Path.of("src/test/resources/releases").toAbsolutePath();

  /** With one queue, an application's last message follows any duplicate. */
  private static final List<String> SETTINGS = List.of("--escrowmq.topics.default-queues=1");

  /** CI leaves these programs out, because those of 469a5174 have all their habits. */
  private static final String CAMPAIGN_ONLY = "81264f81";

  @AutoClose private static DevPostgres postgres;
  @AutoClose private static ServerProcess server;

  @BeforeAll
  static void start() {
    postgres = DevPostgres.start();
    server =
        ServerProcess.startQuickly(
            ServerProcess.jar(), ServerProcess.newFolder("frozen"), SETTINGS);
  }

  static List<String> releases() throws IOException {
    try (Stream<Path> folders = Files.list(RELEASES)) {
      return folders
          .map(it -> it.getFileName().toString())
          .filter(it -> !it.equals(CAMPAIGN_ONLY) || Boolean.getBoolean("escrowmq.campaign"))
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void theApplicationRunsOnThisBuild(String release) throws Exception {
    Build.CURRENT.runApplication(
        Build.CURRENT.compile(RELEASES.resolve(release)),
        postgres.url("current_" + release),
        connectTo(server));
  }

  @ParameterizedTest
  @MethodSource("releases")
  void theScriptRunsOnThisBuild(String release) throws Exception {
    Build.CURRENT.runScript(RELEASES.resolve(release), server, 1);
  }

  /** One store and one database go through an upgrade, and through a rollback of the library. */
  @Tag("campaign")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  @ParameterizedTest
  @MethodSource("releases")
  void theProgramsRunOnTheirReleaseAndThroughAnUpgrade(String release) throws Exception {
    Build old = Build.ofRelease(release.replaceFirst("_\\d+$", ""));
    Path program = RELEASES.resolve(release);
    String compiled = old.compile(program);
    String database = postgres.url("upgraded_" + release);
    try (ServerProcess upgraded =
        ServerProcess.start(
            old.serverJar(),
            ServerProcess.newFolder(release),
            List.of("-Xmx768m", "-XX:TieredStopAtLevel=1"),
            SETTINGS)) {
      old.runApplication(compiled, database, connectTo(upgraded));
      old.runScript(program, upgraded, 1);

      upgraded.stop();
      upgraded.restart(Build.CURRENT.serverJar());

      old.runScript(program, upgraded, 2);
      Build.CURRENT.runScript(program, upgraded, 3);
      for (Build library : List.of(old, Build.CURRENT, old)) {
        library.runApplication(compiled, database, connectTo(upgraded));
      }
    }
  }

  /** The application keeps its database, while its first broker continues to run. */
  @Tag("campaign")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  @Test
  void anApplicationWithoutRecoverySettingsFollowsTheAddressOfAnotherBroker() throws Exception {
    Build old = Build.ofRelease("ab151b06");
    String compiled = old.compile(RELEASES.resolve("ab151b06_2"));
    String database = postgres.url("moved");
    try (ServerProcess other =
        ServerProcess.startQuickly(
            ServerProcess.jar(), ServerProcess.newFolder("other"), SETTINGS)) {
      for (Build library : List.of(old, Build.CURRENT)) {
        library.runApplication(compiled, database, connectTo(server));
        library.runApplication(compiled, database, connectTo(other));
      }
    }
  }

  @Test
  void theReadmeHasAllThatItsExampleNeeds() throws Exception {
    Build.CURRENT.runApplication(
        Build.CURRENT.compile(ReadmeExample.write(server.nameServer())),
        postgres.url("readme"),
        "--spring.flyway.enabled=false",
        "--spring.sql.init.mode=always");

    assertThat(server.get("/api/v1/lookup?topic=transfers&key=t-1"))
        .contains("\"keys\":[\"t-1\"]", "credit-bank");
  }

  private static String connectTo(ServerProcess server) {
    return "--escrowmq.client.servers=" + server.nameServer();
  }
}
