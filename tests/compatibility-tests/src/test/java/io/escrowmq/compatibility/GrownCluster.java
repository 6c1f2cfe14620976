package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.dev.postgres.ReplicatedPostgres;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import tools.jackson.databind.JsonNode;

/**
 * A cluster that has grown from one shard to two, and therefore has a shard map. The added shard
 * has the {@link StoreContent}. On PostgreSQL, that shard is in a second database, and the server
 * relays the outbox of a third database, which has a sent row and a waiting row.
 */
final class GrownCluster {
  static final String ON_POSTGRES = "postgresql-databases";
  static final String ON_RAFT = "raft-map";
  static final List<String> TITLES = List.of(ON_POSTGRES, ON_RAFT);

  private static final int ADDED_SHARD = 1;
  private static final String MEMBER = "127.0.0.1:29880";
  private static final String HOME = "home";
  private static final String SECOND = "second";
  private static final String SHOP = "shop";
  private static final List<String> DATABASES = List.of(HOME, SECOND, SHOP);
  private static final String TOPIC = "before-growth";
  private static final String RELAYED = "relayed";
  private static final String PLACEMENT = "/api/v1/cluster/placement";

  /** Checks the contents of one shard. */
  interface ShardCheck {
    void run(Engine engine, ServerProcess server, Path folder, int shard) throws Exception;
  }

  private final Engine engine;
  private final Path folder;

  /** The JDBC URL of the database {@code postgres}; empty on raft. */
  private final String postgres;

  private GrownCluster(Engine engine, Path folder, String postgres) {
    this.engine = engine;
    this.folder = folder;
    this.postgres = postgres;
  }

  static void write(String title, Path folder) throws Exception {
    if (title.equals(ON_RAFT)) {
      new GrownCluster(Engine.RAFT, folder, "").grow();
      return;
    }
    try (ReplicatedPostgres postgres = new ReplicatedPostgres(DatabaseDumps.postgresPrograms())) {
      new GrownCluster(Engine.POSTGRESQL_SHARDS, folder, postgres.primaryUrl("public"))
          .writeDatabases();
    }
  }

  static void verify(String title, Path folder, ShardCheck check) throws Exception {
    if (title.equals(ON_RAFT)) {
      new GrownCluster(Engine.RAFT, folder, "").open(check);
      return;
    }
    try (DevPostgres postgres = DevPostgres.start()) {
      GrownCluster cluster =
          new GrownCluster(Engine.POSTGRESQL_SHARDS, folder, postgres.url("public"));
      cluster.loadDatabases();
      cluster.open(check);
    }
  }

  private void writeDatabases() throws Exception {
    for (String database : DATABASES) {
      DatabaseDumps.run(postgres, "create database " + database);
      DatabaseDumps.run(url(database), "create schema mq");
    }
    DatabaseDumps.run(
        url(SHOP), ServerCommand.run(ServerProcess.jar(), "ddl", "--vendor", "postgresql"));
    DatabaseDumps.run(
        url(SHOP),
        ServerCommand.run(ServerProcess.jar(), "ddl", "routines", "--vendor", "postgresql"));
    grow();
    addOutboxRow("waiting");
    for (String database : DATABASES) {
      Path dump = Files.createDirectories(folder.resolve(database)).resolve("dump.sql");
      DatabaseDumps.dumpPostgres(url(database), dump);
    }
  }

  private void loadDatabases() throws Exception {
    for (String database : DATABASES) {
      DatabaseDumps.run(postgres, "create database " + database);
      DatabaseDumps.run(url(database), DatabaseDumps.read(folder.resolve(database)));
    }
  }

  private void grow() throws Exception {
    try (ServerProcess server = start();
        ServerClients first = new ServerClients(server)) {
      first.createTopic(TOPIC);
      first.send(TOPIC, "before", "before");
      if (engine.isOnPostgres()) {
        first.createTopic(RELAYED);
        addOutboxRow("sent");
        awaitRelayed(first, "sent");
        change(first, "{\"kind\":\"ADD_DATABASE\",\"database\":\"second\"}");
        change(first, "{\"kind\":\"GROW\",\"shards\":2,\"database\":\"second\"}");
      } else {
        change(first, "{\"kind\":\"GROW\",\"shards\":2}");
      }
      fillAddedShard(server);
      server.stop();
    }
    Files.delete(folder.resolve("data.log"));
  }

  private void fillAddedShard(ServerProcess server) throws Exception {
    try (ServerClients added = new ServerClients(server, ADDED_SHARD)) {
      Path notes = PackedStore.notesOf(folder, ADDED_SHARD);
      Properties remembered = new Properties();
      StoredFeature.writeAll(List.of(new StoredIds(added)), remembered);
      remembered.putAll(new StoreContent(added).write());
      PackedStore.remember(notes, remembered);
      // A check-back to the producer would change the open transactions after the report.
      added.producer().shutdown();
      Files.write(notes.resolve("report.txt"), StoreReport.of(added));
    }
  }

  private static void change(ServerClients clients, String change) {
    // The catalog becomes active shortly after the start.
    long version =
        await()
            .atMost(StoredFeature.TIMEOUT)
            .ignoreExceptions()
            .until(() -> clients.postToCluster(PLACEMENT + "/changes", change), it -> true)
            .required("placement")
            .required("version")
            .asLong();
    await(change)
        .atMost(StoredFeature.TIMEOUT)
        .until(
            () -> clients.get(PLACEMENT),
            it -> it.required("version").asLong() >= version && it.required("settled").asBoolean());
  }

  private void open(ShardCheck check) throws Exception {
    try (ServerProcess server = start();
        ServerClients first = new ServerClients(server)) {
      check.run(engine, server, folder, ADDED_SHARD);
      assertThat(first.bodies(TOPIC)).containsExactly("before");
      JsonNode shards = first.get(PLACEMENT).required("shards");
      assertThat(shards).hasSize(2);
      if (engine.isOnPostgres()) {
        assertThat(shards.findValuesAsString("database")).containsExactly(HOME, SECOND);
        addOutboxRow("new");
        awaitRelayed(first, "sent", "waiting", "new");
      } else {
        assertThat(shards).map(it -> it.at("/replicas/0").asString()).containsOnly(MEMBER);
      }
      server.stop();
    }
  }

  private void addOutboxRow(String body) throws SQLException {
    DatabaseDumps.run(
        url(SHOP),
        "call escrow_send('%s', '%s', '{\"orderingKey\":\"x\"}')".formatted(RELAYED, body));
  }

  private static void awaitRelayed(ServerClients clients, String... bodies) {
    await()
        .atMost(StoredFeature.TIMEOUT)
        .untilAsserted(() -> assertThat(clients.bodies(RELAYED)).containsExactly(bodies));
  }

  private ServerProcess start() {
    List<String> settings =
        new ArrayList<>(
            List.of(
                "storage.retention.max-age=36500d",
                "storage.decision-retention=36500d",
                "transactions.max-age=3650d",
                "security.audit-retention=36500d",
                "security.enabled=true",
                "security.admin-user=" + Engine.USER,
                "security.admin-secret=" + Engine.SECRET,
                "cluster.shards=1"));
    settings.addAll(
        engine.isOnPostgres()
            ? List.of(
                "storage.type=jdbc",
                "storage.jdbc.url=" + url(HOME),
                "storage.jdbc.databases.second.url=" + url(SECOND),
                "storage.jdbc.write-deadline=1m",
                "cluster.lease=30s",
                "outbox.shop.url=" + url(SHOP),
                "outbox.shop.send-as=" + Engine.USER,
                "outbox.shop.keep-sent=24h")
            : List.of("storage.type=raft", "storage.raft.members=" + MEMBER));
    return ServerProcess.startQuickly(
        ServerProcess.jar(),
        folder.resolve("data"),
        settings.stream().map("--escrowmq."::concat).toList());
  }

  private String url(String database) {
    return postgres
        .replace("/postgres?", "/" + database + "?")
        .replace("currentSchema=public", "currentSchema=mq");
  }
}
