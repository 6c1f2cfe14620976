package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.StorageException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * A bank debits accounts in the home database and enqueues the credits, for a topic whose shards
 * are in two databases. Home is then restored while the server runs.
 */
@Tag("campaign")
final class RestoredHomeIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir private Path directory;
  private DevPostgres postgres;
  private RunningServer server;
  private String admin;
  private Path settings;

  @BeforeEach
  void startOnTwoDatabases() throws Exception {
    postgres = DevPostgres.start();
    admin = postgres.url("public");
    execute("postgres", "create role mq superuser login; create role mq2 superuser login");
    execute("postgres", "create database home");
    execute("postgres", "create database second");
    execute("home", "create schema mq; create table debit (message_id text primary key)");
    execute("home", run("ddl intake --vendor postgresql --schema public"));
    settings =
        Files.writeString(
            directory.resolve("escrowmq.yaml"),
            """
            escrowmq.data-dir: %s
            escrowmq.cluster: {shards: 1, server-name: alpha}
            escrowmq.intake.bank.schema: public
            escrowmq.storage.type: jdbc
            escrowmq.storage.jdbc:
              url: %s?currentSchema=mq
              username: mq
              databases.second: {url: '%s', username: mq2}
            """
                .formatted(directory.resolve("alpha"), urlOf("home"), urlOf("second")));
    server =
        RunningServer.start(
            directory.resolve("alpha"),
            "--escrowmq.storage.type=jdbc",
            "--spring.config.additional-location=file:" + settings);
    awaitServed(1);
    mq("cluster database add second --yes");
    mq("cluster grow --shards 2 --database second --yes");
    awaitServed(2);
    mq("topic create transfers --queues 2 --brokers escrowmq-0,escrowmq-1");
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
  void theMessagesOfUndoneDebitsAreListedAndHeld() throws Exception {
    try (EscrowClient client = EscrowClient.at(server.nameServer()).start()) {
      Set<String> early = listen(client, "early");
      presentACheckpoint("credits");
      debit(300);
      lockOut();
      debit(50); // these rows wait in the backup's intake table
      execute("postgres", "create database backup template home");
      execute("postgres", "alter role mq login");
      debit(300);
      Set<String> undone = debits();
      eventually(() -> assertThat(early).isEqualTo(undone));
      assertThat(server.json("/api/v1/recovery-events").path("items")).isEmpty();

      restore();
      undone.removeAll(debits());
      debit(50);
      Set<String> debits = debits();
      Set<String> stored = listen(client, "late");
      eventually(() -> assertThat(stored).containsAll(debits));
      Set<String> credits = listen(client, "credits");
      eventually(() -> assertThat(credits).containsAll(debits));

      Set<String> lost = new HashSet<>(stored);
      lost.removeAll(debits);
      assertThat(undone).hasSize(300).containsAll(lost);
      assertThat(lost).as("the messages in the second database").hasSizeBetween(1, 299);
      String event = senderEvent().path("id").asString();
      assertThat(exported(event)).isEqualTo(lost);
      assertThat(exported(event + " --held")).isEqualTo(lost);
      assertThat(credits).isEqualTo(debits);
      assertThat(mq("recovery show " + event))
          .as("the other undone messages were stored at home, and are on no list")
          .contains(lost.size() + "+unknown", "only the broker's schemas");

      assertThat(mq("recovery discard %s --reason undone --yes".formatted(event)))
          .contains(Integer.toString(lost.size()));
      mq("recovery close %s --reason reconciled".formatted(event));
      debit(50);
      eventually(() -> assertThat(credits).isEqualTo(debits()));
      assertThat(senderEvent().path("state").asString()).isEqualTo("CLOSED");
    }
  }

  private void lockOut() throws SQLException {
    execute("postgres", "alter role mq nologin");
    eventually(() ->
        assertThat(
                execute(
                    "postgres",
                    "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'mq'"))
            .isEmpty());
  }

  private void restore() throws SQLException {
    lockOut();
    execute("postgres", "drop database home");
    execute("postgres", "alter database backup rename to home");
    eventually(() ->
        run(
            "storage declare-rewind --database home --set storage.jdbc.username=postgres --config="
                + settings));
    execute("postgres", "alter role mq login");
    awaitServed(2);
  }

  private void debit(int count) throws SQLException {
    try (Connection connection = connect("home");
        Statement statement = connection.createStatement()) {
      for (int i = 0; i < count; i++) {
        statement.execute(
            "insert into debit select escrowmq_send('transfers', '1', ordering_key => '%s')"
                .formatted(i));
      }
    }
  }

  private Set<String> debits() throws SQLException {
    return execute("home", "select message_id from debit");
  }

  private static Set<String> listen(EscrowClient client, String group) {
    Set<String> ids = ConcurrentHashMap.newKeySet();
    client.listen(Listening.to("transfers", group).ordered(), it -> ids.add(it.id()));
    return ids;
  }

  private void presentACheckpoint(String group) {
    var request =
        new CheckpointRequest(
            group,
            Set.of("transfers"),
            "escrowmq-1",
            "",
            "receiver",
            "one",
            CheckpointRequest.Action.WRITE,
            new InboxCheckpoint(0, 0, 0, ""),
            false,
            0);
    var _ = cluster().localBroker("escrowmq-1").orElseThrow().offsets().checkpoint(request);
  }

  private JsonNode senderEvent() throws Exception {
    return assertThat(server.json("/api/v1/recovery-events?all=true").path("items").valueStream())
        .filteredOn(it -> it.path("subject").asString().equals("escrow_intake"))
        .singleElement()
        .actual();
  }

  private Set<String> exported(String arguments) {
    return mq("recovery export " + arguments)
        .lines()
        .skip(1)
        .map(it -> it.replaceFirst(".*?([0-9A-F]{32}).*", "$1"))
        .collect(Collectors.toSet());
  }

  private ClusterServer cluster() {
    return (ClusterServer) server.context().getBean(NodeLifecycle.class).require();
  }

  private void awaitServed(int shards) {
    eventually(() -> {
      assertThat(cluster().shards()).filteredOn(ShardState::isServed).hasSize(shards);
      assertThat(cluster().catalog().refresh().isActive()).isTrue();
    });
  }

  private static String run(String command) {
    CliRun run = CliRun.of(command.split(" ", -1));
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  private String mq(String command) {
    return run(command + " --server=" + server.url());
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsInstanceOf(StorageException.class)
        .untilAsserted(assertion);
  }

  private String urlOf(String database) {
    return admin.replaceFirst("/postgres\\?.*", "/" + database);
  }

  private Connection connect(String database) throws SQLException {
    return DriverManager.getConnection(urlOf(database), "postgres", "");
  }

  /** Returns the values of the result's first column. */
  private Set<String> execute(String database, String sql) throws SQLException {
    Set<String> values = new HashSet<>();
    try (Connection connection = connect(database);
        Statement statement = connection.createStatement()) {
      if (statement.execute(sql)) {
        ResultSet result = statement.getResultSet();
        while (result.next()) {
          values.add(result.getString(1));
        }
      }
    }
    return values;
  }
}
