package io.escrowmq.frozen;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs an application and a script that follow the manual of the latest release. If one fails,
 * correct the product. Edit a program only to apply an upgrade step from the changelog. The output
 * of each program is in {@code target/runs}.
 */
final class FrozenProgramsIT {

  private static final String RELEASE = "695b766d6";
  private static final Path PROGRAM = Path.of("src/test/resources", RELEASE).toAbsolutePath();

  /** With one queue, an application's last message follows any duplicate. */
  private static final List<String> SETTINGS = List.of("--escrowmq.topics.default-queues=1");

  @AutoClose private static DevPostgres postgres;
  @AutoClose private static ServerProcess server;

  @BeforeAll
  static void start() {
    postgres = DevPostgres.start();
    server =
        ServerProcess.startQuickly(
            ServerProcess.jar(), ServerProcess.newFolder("frozen"), SETTINGS);
  }

  @Test
  void theApplicationRunsOnThisBuild() throws Exception {
    Build.CURRENT.runApplication(
        Build.CURRENT.compile(PROGRAM), postgres.url("current"), connectTo(server));
  }

  @Test
  void theScriptRunsOnThisBuild() throws Exception {
    Build.CURRENT.runScript(PROGRAM, server, 1);
  }

  /** One store and one database go through an upgrade, and through a rollback of the library. */
  @Tag("campaign")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  @Test
  void theProgramsRunOnTheirReleaseAndThroughAnUpgrade() throws Exception {
    Build old = Build.ofRelease(RELEASE);
    String compiled = old.compile(PROGRAM);
    String database = postgres.url("upgraded");
    try (ServerProcess upgraded =
        ServerProcess.start(
            old.serverJar(),
            ServerProcess.newFolder(RELEASE),
            List.of("-Xmx768m", "-XX:TieredStopAtLevel=1"),
            SETTINGS)) {
      old.runApplication(compiled, database, connectTo(upgraded));
      old.runScript(PROGRAM, upgraded, 1);

      upgraded.stop();
      upgraded.restart(Build.CURRENT.serverJar());

      old.runScript(PROGRAM, upgraded, 2);
      Build.CURRENT.runScript(PROGRAM, upgraded, 3);
      for (Build library : List.of(old, Build.CURRENT, old)) {
        library.runApplication(compiled, database, connectTo(upgraded));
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
