package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.certificates.BrokerTrustManager;
import io.escrowmq.commandline.Cli;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlRoutines;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.util.FileSystemUtils;

/** A relay that runs in a server with users and TLS, for a table on PostgreSQL. */
@Tag("campaign")
final class ServerRelayIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir Path directory;
  @AutoClose private final DevPostgres postgres = DevPostgres.start();
  @AutoClose private Connection database;
  private String url;

  @BeforeEach
  void createTablesAndCertificate() throws Exception {
    url = postgres.url("bank");
    database = DriverManager.getConnection(url);
    execute(
        TableSchema.DEFAULT.script(
            DatabaseVendor.POSTGRESQL, ApplicationTable.OUTBOX, ApplicationTable.OUTBOX_SENT));
    execute("create role relay login password 'relay'; grant usage on schema bank to relay");
    execute("grant select, insert, update, delete on all tables in schema bank to relay");
    X509Bundle certificate =
        new CertificateBuilder().subject("CN=mq").setIsCertificateAuthority(true).buildSelfSigned();
    Files.writeString(directory.resolve("mq.pem"), certificate.getCertificatePEM());
    Files.writeString(directory.resolve("mq.key"), certificate.getPrivateKeyPEM());
  }

  @Test
  void rowsHaveTheirUsersPermissionsAndFailuresRaiseFindings() throws Exception {
    send("credits", "1");
    try (RunningServer server =
        start(
            "data",
            "bank",
            "storage.type=jdbc",
            "storage.jdbc.url=" + postgres.url("mq"),
            "cluster.shards=2",
            "cluster.lease=30s")) {
      awaitOutput(server, "status", "user bank does not exist");
      change(server, "topic create credits");
      change(server, "topic create salaries");
      change(server, "user create bank --secret-file " + secretFile("first-secret-of-the-bank"));
      change(server, "acl allow bank Topic:credits Pub");
      awaitEmptyTable();

      send("salaries", "forbidden");
      awaitOutput(server, "outbox list", "OUTBOX_REJECTED");
      execute(
          "update escrow_outbox set state = replace(state, 'rejected:', 'resolved:'), reason = 'discard' where state like 'rejected:%'");
      change(server, "user update bank --secret-file " + secretFile("second-secret-of-the-bank"));
      send("credits", "2");
      awaitEmptyTable();

      execute("alter role relay nologin");
      execute(
          "do $$ begin perform pg_terminate_backend(pid) from pg_stat_activity where usename = 'relay'; end $$");
      send("credits", "3");
      awaitOutput(server, "status", "not permitted to log in");
      execute("alter role relay login");
      awaitCredits(server, "1", "2", "3");
      await().atMost(TIMEOUT).until(() -> !mq(server, "status").contains("outbox bank"));
    }
  }

  @Test
  void routinesWithoutAVersionRaiseAFindingUntilTheyAreUpgraded() throws Exception {
    execute(
        "create function escrow_outbox_add(topic text, body bytea, options jsonb default null) returns text language sql as 'select topic'");
    try (RunningServer server = start("data", "admin", "storage.type=rocksdb")) {
      awaitOutput(server, "status", "mq ddl routines --vendor postgresql --schema bank");
      change(server, "status");

      execute(SqlRoutines.script(DatabaseVendor.POSTGRESQL, TableSchema.of("bank")));
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofSeconds(5))
          .until(() -> !mq(server, "status").contains("routines"));
    }
  }

  @Test
  void keptMessagesReturnAfterARestoreOfTheStore() throws Exception {
    try (RunningServer server = start("data", "admin", "storage.type=rocksdb")) {
      change(server, "topic create credits");
      send("credits", "1");
      awaitEmptyTable();
    }
    FileSystemUtils.copyRecursively(directory.resolve("data"), directory.resolve("backup"));
    send("credits", "2");
    try (RunningServer server = start("data", "admin", "storage.type=rocksdb")) {
      awaitCredits(server, "1", "2");
      awaitEmptyTable();
    }
    send("credits", "3");
    try (RunningServer server = start("backup", "admin", "storage.type=rocksdb")) {
      awaitCredits(server, "1", "2", "3");
    }
  }

  private RunningServer start(String folder, String user, String... storage) {
    Stream<String> common =
        Stream.of(
            "security.enabled=true",
            "security.admin-user=admin",
            "security.admin-secret=admin-secret",
            "remoting.tls=enforced",
            "remoting.tls-certificate=" + directory.resolve("mq.pem"),
            "remoting.tls-key=" + directory.resolve("mq.key"),
            "outbox.bank.url=" + url.substring(0, url.indexOf('?')),
            "outbox.bank.username=relay",
            "outbox.bank.password=relay",
            "outbox.bank.schema=bank",
            "outbox.bank.keep-sent=1h",
            "outbox.bank.send-as=" + user);
    return RunningServer.start(
        directory.resolve(folder),
        Stream.concat(common, Stream.of(storage))
            .map("--escrowmq."::concat)
            .toArray(String[]::new));
  }

  private Path secretFile(String secret) throws Exception {
    return Files.writeString(directory.resolve("secret"), secret);
  }

  private void execute(String sql) throws SQLException {
    Sql.on(database).update(sql);
  }

  private void send(String topic, String body) throws SQLException {
    OutboxTable.create().send(database, Outgoing.to(topic, body).orderedBy("ann"));
  }

  private void awaitEmptyTable() {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(
                    Sql.on(database)
                        .query(
                            "select concat(state, reason) from escrow_outbox",
                            it -> it.getString(1)))
                .isEmpty());
  }

  private void awaitCredits(RunningServer server, String... bodies) {
    List<String> received = new CopyOnWriteArrayList<>();
    try (EscrowClient client =
        EscrowClient.at(server.nameServer())
            .user("admin", "admin-secret")
            .tls(BrokerTrustManager.context(directory.resolve("mq.pem"), List.of()))
            .start()) {
      var _ =
          client.listen(
              Wire.inQueueOrder(Listening.to("credits", "audit")), it -> received.add(it.text()));
      await().atMost(TIMEOUT).untilAsserted(() -> assertThat(received).containsExactly(bodies));
    }
  }

  private static void awaitOutput(RunningServer server, String command, String text) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> assertThat(mq(server, command)).contains(text));
  }

  private static void change(RunningServer server, String command) {
    assertThat(mq(server, command)).startsWith("0 ");
  }

  private static String mq(RunningServer server, String command) {
    StringWriter out = new StringWriter();
    Cli cli =
        new Cli(
            new CommandEnvironment(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                Set.of(),
                Map.of("MQ_USER", "admin", "MQ_SECRET", "admin-secret")));
    String[] words = (command + " --server " + server.url()).split(" ", -1);
    return Cli.run(cli, new PrintWriter(out), new PrintWriter(out), words) + " " + out;
  }
}
