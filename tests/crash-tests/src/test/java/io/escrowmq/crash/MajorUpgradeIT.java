package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.ReplicatedPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * The manual's major upgrade of PostgreSQL, for a cluster's store and an application's outbox. The
 * former version is that of {@code MQ_POSTGRES_HOME}, or else the oldest supported one.
 */
@Tag("campaign")
final class MajorUpgradeIT {

  private static final String TOPIC = "payments";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String VERSION = "select current_setting('server_version_num')::int / 10000";
  private static final OutboxTable OUTBOX = OutboxTable.create().keepingSent(Duration.ofHours(1));

  private final List<String> received = new CopyOnWriteArrayList<>();

  @Test
  void nothingIsLostRepeatedOrTakenForARestore(@TempDir Path directory) throws Exception {
    String home = System.getenv().getOrDefault("MQ_POSTGRES_HOME", "/opt/escrowmq-postgres-14");
    Path former = Path.of(home, "bin");
    Optional<Path> newer = ReplicatedPostgres.programs();
    if (!Files.isDirectory(former) || newer.isEmpty()) {
      System.out.println("left out: MajorUpgradeIT needs " + home + " and Debian's postgresql");
      Assumptions.abort("needs two versions of PostgreSQL");
    }
    try (ReplicatedPostgres database = new ReplicatedPostgres(former);
        ServerProcess server = ClusterServers.start(directory, database.url(), 2)) {
      PGSimpleDataSource bank = new PGSimpleDataSource();
      bank.setUrl(database.primaryUrl("bank"));
      createOutbox(bank);
      awaitShards(server);
      assertThat(server.request("POST", "/api/v1/topics", "{\"name\":\"" + TOPIC + "\"}"))
          .contains(TOPIC);
      runApplication(server, bank, "before");
      commit(bank, "waiting");
      server.stop();
      int version = Integer.parseInt(database.sql(VERSION));

      database.upgrade(newer.orElseThrow());
      server.restart();
      awaitShards(server);
      runApplication(server, bank, "after");

      assertThat(Integer.parseInt(database.sql(VERSION))).isGreaterThan(version);
      assertThat(received).containsExactly("direct", "before", "waiting", "after");
      assertThat(server.get("/api/v1/audit?limit=500"))
          .contains("topic.")
          .doesNotContain("storage.rewind");
    }
  }

  private static void awaitShards(ServerProcess server) {
    Awaitility.await("both shards")
        .atMost(TIMEOUT)
        .until(() -> server.get("/api/v1/cluster").contains("\"cluster-shards-served-here\":2"));
  }

  /** Sends one idempotent message in every run, and then a payment, which it waits for. */
  private void runApplication(ServerProcess server, DataSource bank, String payment)
      throws SQLException {
    try (EscrowClient client = EscrowClient.at(server.nameServer()).timeout(TIMEOUT).start()) {
      client.send(message("direct").idempotencyKey("direct"));
      client.listen(
          Listening.to(TOPIC, "ledger").byQueue().ordered(), it -> received.add(it.text()));
      commit(bank, payment);
      try (OutboxRelay _ = OutboxRelay.start("bank", bank, OUTBOX, client)) {
        Awaitility.await(payment).atMost(TIMEOUT).until(() -> received.contains(payment));
      }
    }
  }

  private static Outgoing message(String body) {
    return Outgoing.to(TOPIC, body).orderedBy("account");
  }

  private static void commit(DataSource bank, String payment) throws SQLException {
    try (Connection connection = bank.getConnection()) {
      connection.setAutoCommit(false);
      OUTBOX.send(connection, message(payment));
      connection.commit();
    }
  }

  private static void createOutbox(DataSource bank) throws SQLException {
    try (Connection connection = bank.getConnection();
        Statement statement = connection.createStatement()) {
      for (ApplicationTable table :
          List.of(ApplicationTable.OUTBOX, ApplicationTable.OUTBOX_SENT)) {
        for (String sql : TableSchema.DEFAULT.statements(DatabaseVendor.POSTGRESQL, table)) {
          statement.execute(sql);
        }
      }
    }
  }
}
