package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.dev.postgres.DevPostgres;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands and the finding of the manual's section on several databases, on PostgreSQL. */
final class DatabaseCommandsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path directory;
  private DevPostgres postgres;
  private RunningServer server;

  @BeforeEach
  void addADatabase() throws SQLException {
    postgres = DevPostgres.start();
    server =
        RunningServer.start(
            directory,
            "--escrowmq.storage.type=jdbc",
            "--escrowmq.storage.jdbc.url=" + createDatabase("home"),
            "--escrowmq.storage.jdbc.databases.second.url=" + createDatabase("second"),
            "--escrowmq.cluster.shards=1");
    eventually(() -> assertThat(findings()).isEmpty());
    assertThat(mq("cluster status")).doesNotContain("DATABASE");
    assertThat(mq("status")).containsPattern("cluster id: [0-9a-f]{16}");
    assertThat(mq("cluster database add second --yes --reason full"))
        .contains("Database to add: second");
  }

  @AfterEach
  void stop() {
    try (DevPostgres _ = postgres) {
      if (server != null) {
        server.close();
      }
    }
  }

  @Test
  void theOutageOfHomeIsOneFindingThatEndsByItself() throws SQLException {
    assertThat(mq("cluster grow --shards 3 --database second --yes"))
        .contains("'--brokers escrowmq-1,escrowmq-2'");
    assertThat(mq("audit")).contains("database.add", "full", "cluster.grow");

    requireOneFindingWithout("home", "shard 0");
  }

  @Test
  @Tag("campaign")
  void theShardsOfAnotherDatabaseShareOneFinding() throws SQLException {
    mq("cluster grow --shards 3 --database second --yes");

    requireOneFindingWithout("second", "shards 1, 2");
  }

  @Test
  @Tag("campaign")
  void theFindingIsShownAlthoughNoBrokerAnswers() throws SQLException {
    mq("cluster grow --shards 2 --yes");

    requireOneFindingWithout("home", "shards 0, 1");

    mq("cluster database delete second --yes");
    assertThat(mq("cluster database list")).contains("home").doesNotContain("second");
  }

  @Test
  @Tag("campaign")
  void theFindingIsShownForTheOnlyShard() throws SQLException {
    requireOneFindingWithout("home", "shard 0");
  }

  private void requireOneFindingWithout(String database, String shards) throws SQLException {
    String text = "atabase %s, which stores %s, is unavailable".formatted(database, shards);
    execute("alter database " + database + " allow_connections false");
    execute(
        "select pg_terminate_backend(pid) from pg_stat_activity where datname = '%s'"
            .formatted(database));

    eventually(() -> {
      assertThat(findings()).containsExactly("DATABASE_UNAVAILABLE");
      assertThat(run("status").out()).containsOnlyOnce(text);
      assertThat(run("cluster status").out()).containsOnlyOnce(text);
      assertThat(isSettled()).isFalse();
    });

    requireNoClaimsAbout(shards);

    execute("alter database " + database + " allow_connections true");
    eventually(() -> {
      assertThat(findings()).isEmpty();
      assertThat(isSettled()).isTrue();
    });
  }

  private void requireNoClaimsAbout(String shards) {
    List<String> silent =
        Pattern.compile("\\d")
            .matcher(shards)
            .results()
            .map(it -> "escrowmq-" + it.group())
            .toList();
    eventually(() ->
        assertThat(server.json("/api/v1/cluster").path("brokers"))
            .filteredOn(it -> !it.path("served").asBoolean())
            .extracting(it -> it.path("name").asString())
            .isEqualTo(silent));
    CliRun differences = run("cluster differences");
    assertThat(differences.out()).doesNotContain("All brokers");
    assertThat(differences.code()).isNotZero();
  }

  private List<String> findings() throws IOException, InterruptedException {
    return server.json("/api/v1/overview").findValuesAsString("code");
  }

  private boolean isSettled() throws IOException, InterruptedException {
    return server.json("/api/v1/cluster/placement").path("settled").asBoolean();
  }

  private CliRun run(String command) {
    return CliRun.of((command + " --server=" + server.url()).split(" ", -1));
  }

  private String mq(String command) {
    CliRun run = run(command);
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).untilAsserted(assertion);
  }

  private String createDatabase(String name) throws SQLException {
    execute("create database " + name);
    return postgres.url("public").replace("/postgres?", "/" + name + "?");
  }

  private void execute(String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(postgres.url("public"));
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
