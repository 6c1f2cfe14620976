package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The settings, password and metrics of a second database, and the tools that read them. */
final class DatabaseSettingsIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String UP = "escrowmq_database_up{database=\"%s\"} %s.0";
  private static final String PASSWORD = "hunter2";

  @TempDir private Path directory;
  private DevPostgres postgres;
  private String admin;
  private final List<RunningServer> servers = new ArrayList<>();

  @BeforeEach
  void createADatabaseThatNeedsAPassword() throws SQLException, IOException {
    postgres = DevPostgres.start();
    admin = postgres.url("mq");
    execute("create role mq2 login password '" + PASSWORD + "'");
    execute("create database second owner mq2");
    Path rules = Path.of(execute("show hba_file"));
    Files.writeString(rules, "host all mq2 127.0.0.1/32 scram-sha-256\n" + Files.readString(rules));
    execute("select pg_reload_conf()");
  }

  @AfterEach
  void stop() {
    try (DevPostgres _ = postgres) {
      stopServers();
    }
  }

  @Test
  void aDatabaseIsAddedWithoutARestartOnceEveryServerCanUseIt() throws Exception {
    RunningServer first = start("alpha");
    start("beta");
    awaitServed(1);
    String add = "cluster database add second --yes";

    addSettings("alpha", PASSWORD);
    eventually(() ->
        assertThat(refused(add)).contains("server beta/", "storage.jdbc.databases.second.url"));
    addSettings("beta", "mistyped");
    assertThat(refused(add)).contains("server beta/", "password").doesNotContain("mistyped");
    assertThat(metrics(first)).doesNotContain("escrowmq_database_");

    assertThat(first.get("/internal/new-database?broker=escrowmq-0&database=second").statusCode())
        .as("a request that no server has signed")
        .isEqualTo(404);

    writePassword("beta", PASSWORD);
    mq(add);
    mq("cluster grow --shards 2 --database second --yes");

    for (RunningServer server : servers) {
      eventually(() ->
          assertThat(metrics(server))
              .contains(UP.formatted("home", 1), UP.formatted("second", 1))
              .contains("escrowmq_database_shards{database=\"second\"} 1.0"));
    }
  }

  @Test
  @Tag("campaign")
  void thePasswordOfOneDatabaseRotatesAndItsOutageIsReported() throws Exception {
    RunningServer server = startOnTwoDatabases();
    mq("topic create orders --queues 1 --brokers escrowmq-1");

    execute("alter role mq2 password 'rotated-secret'");
    execute("select pg_terminate_backend(pid) from pg_stat_activity where usename = 'mq2'");
    eventually(() ->
        assertThat(metrics(server))
            .contains("escrowmq_up 1.0", UP.formatted("home", 1), UP.formatted("second", 0)));
    CliRun doctor = run("doctor --config=" + settingsOf("alpha") + " --server=" + server.url());
    assertThat(doctor.out()).containsPattern("FIX .*second.*password").doesNotContain(PASSWORD);

    writePassword("alpha", "rotated-secret");
    eventually(() -> mq("message send orders paid"));
    eventually(() ->
        assertThat(metrics(server))
            .contains(UP.formatted("second", 1))
            .containsPattern("escrowmq_database_stored_bytes\\{database=\"second\"} [1-9]")
            .containsPattern(
                "escrowmq_database_acknowledge_seconds_count\\{database=\"second\",shard=\"1\"} [1-9]"));
  }

  @Test
  @Tag("campaign")
  void offlineCommandsCoverAllDatabasesOrRefuse() throws Exception {
    startOnTwoDatabases();
    stopServers();
    String config = " --config=" + settingsOf("alpha");
    String auditRecords = "select count(*) from mq_0.mq_row where table_name = 'audit'";
    String before = execute(auditRecords);

    assertThat(run("config check " + settingsOf("alpha")).out())
        .contains("databases.second.password-file", "No problems found");
    RunningServer.start(directory.resolve("single"), "--escrowmq.storage.type=commitlog").close();
    CliRun copy =
        run(
            "storage copy --from commitlog:%s --to jdbc:%s --to-set storage.jdbc.url=%s&user=mq2&password=%s"
                .formatted(
                    directory.resolve("single"), directory.resolve("to"), secondUrl(), PASSWORD));
    assertThat(copy.err()).contains("has shards", "public_1").doesNotContain(PASSWORD);

    execute("alter database second allow_connections false");
    CliRun partial = run("storage new-ids --yes" + config);
    assertThat(partial.err()).contains("database second", "nothing was changed");
    assertThat(execute(auditRecords)).isEqualTo(before);

    execute("alter database second allow_connections true");
    CliRun renewed = run("storage new-ids --yes --set cluster.lease=5s" + config);
    assertThat(renewed.code()).as(renewed.err()).isZero();
    start("alpha");
    awaitServed(2);
    assertThat(mq("audit").lines().filter(it -> it.contains("storage.new-ids"))).hasSize(2);
  }

  private RunningServer startOnTwoDatabases() throws IOException {
    RunningServer server = start("alpha");
    awaitServed(1);
    addSettings("alpha", PASSWORD);
    mq("cluster database add second --yes");
    mq("cluster grow --shards 2 --database second --yes");
    awaitServed(2);
    return server;
  }

  private RunningServer start(String name, String... more) throws IOException {
    if (!Files.exists(settingsOf(name))) {
      Files.writeString(
          settingsOf(name),
          """
          escrowmq.data-dir: %s
          escrowmq.cluster: {shards: 1, server-name: %s}
          escrowmq.storage.type: jdbc
          escrowmq.storage.jdbc.url: %s
          """
              .formatted(directory.resolve(name), name, admin));
    }
    List<String> arguments = new ArrayList<>(List.of(more));
    arguments.add("--escrowmq.storage.type=jdbc");
    arguments.add("--spring.config.additional-location=file:" + settingsOf(name));
    servers.add(RunningServer.start(directory.resolve(name), arguments.toArray(String[]::new)));
    return servers.getLast();
  }

  private void stopServers() {
    servers.forEach(RunningServer::close);
    servers.clear();
  }

  private Path settingsOf(String server) {
    return directory.resolve(server + ".yaml");
  }

  private String secondUrl() {
    return admin.replaceFirst("/postgres\\?.*", "/second?currentSchema=public");
  }

  private void addSettings(String server, String password) throws IOException {
    Files.writeString(
        settingsOf(server),
        """
        escrowmq.storage.jdbc.databases.second:
          url: %s
          username: mq2
          password-file: %s
        """
            .formatted(secondUrl(), writePassword(server, password)),
        StandardOpenOption.APPEND);
  }

  private Path writePassword(String server, String password) throws IOException {
    return Files.writeString(directory.resolve(server + ".password"), password);
  }

  private void awaitServed(int shards) {
    for (RunningServer server : servers) {
      var cluster = (ClusterServer) server.context().getBean(NodeLifecycle.class).require();
      eventually(() -> {
        assertThat(cluster.shards()).filteredOn(ShardState::isServed).hasSize(shards);
        assertThat(cluster.servers()).hasSameSizeAs(servers);
        assertThat(cluster.catalog().refresh().isActive()).isTrue();
      });
    }
  }

  private static String metrics(RunningServer server) throws IOException, InterruptedException {
    return server.get("/actuator/prometheus").body();
  }

  private static CliRun run(String command) {
    return CliRun.of(command.split(" ", -1));
  }

  private String mq(String command) {
    CliRun run = run(command + " --server=" + servers.getFirst().url());
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  private String refused(String command) {
    CliRun run = run(command + " --server=" + servers.getFirst().url());
    assertThat(run.code()).as(run.out()).isNotZero();
    return run.err();
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).untilAsserted(assertion);
  }

  /** Returns the first value of the result, or an empty text. */
  private String execute(String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection(admin);
        Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return "";
      }
      ResultSet result = statement.getResultSet();
      return result.next() ? result.getString(1) : "";
    }
  }
}
