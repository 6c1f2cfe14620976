package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Stores that earlier versions wrote open with all their data, and their unfinished work continues.
 * If a store no longer opens, its engine needs a migration; never change the files in {@code
 * src/test/resources/stores}. {@code -Dstores.only=RELEASE} opens only the stores of one release.
 */
@Execution(ExecutionMode.CONCURRENT)
final class StoredDataIT {
  private static final Path STORES = Path.of("src", "test", "resources", "stores");
  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  /** A packed folder with a backup in place of the store. */
  static final String BACKUP = "backup.zip";

  static final String BACKUP_NAME = "kept";

  /** With this file, the server encrypts the users of a store. Backups are opened without it. */
  private static final String KEY_FILE = "encryption-keys";

  private static final String KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
  private static final String KEY_ID = "3f72e6f9b3f1627f";

  /** Lines of old reports that show a default of their release, not stored data. */
  private static final Set<String> FORMER_DEFAULTS =
      Set.of("group settings keepUnfinished: false", "group settings deadLetterRetention: default");

  private static final String MARIADB = Engine.MARIADB.title() + ".zip";
  private static final String RAFT = Engine.RAFT.title() + ".zip";

  /**
   * Stores that CI leaves out, because it opens those of the releases before and after them.
   * 469a517 has the formats of 1.1.0, and 695b766 those of 1.2.0.
   */
  private static final Pattern CAMPAIGN_ONLY =
      Pattern.compile(
          "1\\.0\\.0/(commitlog|rocksdb|raft|postgresql|backup)\\.zip|38ff35a/(h2|rocksdb|postgresql-plain|backup)\\.zip|(df7d1d2|57d92cc|eed5859)/postgresql\\.zip"
              + "|764c6ad/(h2|rocksdb|postgresql|raft|backup)\\.zip|b0e0422/(h2|rocksdb|postgresql-plain|backup)\\.zip|f31c938/h2\\.zip"
              + "|ab151b0/(commitlog|rocksdb|raft|postgresql|postgresql-shards|backup)\\.zip|1\\.0\\.0/(h2|postgresql-plain)\\.zip"
              + "|1\\.1\\.0/(commitlog|h2|rocksdb|raft|postgresql|postgresql-plain|interrupted|backup)\\.zip"
              + "|c8ce5be/(commitlog|postgresql-shards|backup)\\.zip"
              + "|(1\\.2\\.0|034cc09|469a517|c044363|4c2fdf7|e84a4cb)/.*");

  static List<Path> stores() throws IOException {
    return packed(
        file -> Stream.of(BACKUP, MARIADB, RAFT).noneMatch(file::endsWith) && !hasGrown(file));
  }

  static List<Path> grownClusters() throws IOException {
    return packed(StoredDataIT::hasGrown);
  }

  private static boolean hasGrown(Path store) {
    return GrownCluster.TITLES.contains(titleOf(store));
  }

  private static String titleOf(Path store) {
    return store.getFileName().toString().replace(".zip", "");
  }

  static List<Path> raftStores() throws IOException {
    return packed(file -> file.endsWith(RAFT));
  }

  static List<Path> mariaDbStores() throws IOException {
    return packed(file -> file.endsWith(MARIADB));
  }

  static List<Path> backups() throws IOException {
    return packed(file -> file.endsWith(BACKUP));
  }

  private static List<Path> packed(Predicate<Path> wanted) throws IOException {
    try (Stream<Path> files = Files.walk(STORES)) {
      return files
          .filter(file -> file.toString().endsWith(".zip"))
          .filter(file -> file.toString().contains(System.getProperty("stores.only", "")))
          .filter(wanted)
          .filter(file -> isOpenedInThisRun(STORES.relativize(file).toString()))
          .sorted()
          .toList();
    }
  }

  private static boolean isOpenedInThisRun(String store) {
    return !CAMPAIGN_ONLY.matcher(store).matches()
        || Boolean.getBoolean("escrowmq.campaign")
        || System.getProperty("stores.only") != null;
  }

  @ParameterizedTest
  @MethodSource("backups")
  void aBackupBecomesAStoreAgain(Path packed, @TempDir Path folder) throws Exception {
    PackedStore.unpack(packed, folder);
    Path data = folder.resolve("data");
    String backup = data.resolve("backups").resolve(BACKUP_NAME).toString();
    String printed =
        ServerCommand.run(
            ServerProcess.jar(), "restore", "--from", backup, "--to", "commitlog:" + data);
    System.out.println(printed);
    check(Engine.COMMITLOG, folder, "");
  }

  @ParameterizedTest
  @MethodSource("stores")
  void opensWholeAndGoesOn(Path store, @TempDir Path folder) throws Exception {
    PackedStore.unpack(store, folder);
    Files.writeString(folder.resolve(KEY_FILE), KEY);
    String name = titleOf(store);
    if (name.equals(InterruptedStore.TITLE)) {
      try (DevPostgres postgres = DevPostgres.start()) {
        DatabaseDumps.run(postgres.url("public"), DatabaseDumps.read(folder));
        new InterruptedStore(folder, postgres.url("mq")).verify();
      }
      return;
    }
    Engine engine = Engine.titled(name);
    if (!engine.isOnPostgres()) {
      check(engine, folder, "");
      return;
    }
    try (DevPostgres postgres = DevPostgres.start()) {
      DatabaseDumps.run(postgres.url("public"), DatabaseDumps.read(folder));
      check(engine, folder, postgres.url("mq"));
    }
  }

  /**
   * The map begins in the tables of a release that has none, under the id that its brokers have.
   */
  @Tag("campaign")
  @Test
  void aStoredClusterGrowsIntoASecondDatabase(@TempDir Path folder) throws Exception {
    Engine engine = Engine.POSTGRESQL_SHARDS;
    PackedStore.unpack(STORES.resolve("1.1.0").resolve(engine.title() + ".zip"), folder);
    Files.writeString(folder.resolve(KEY_FILE), KEY);
    Path data = folder.resolve("data");
    try (DevPostgres postgres = DevPostgres.start()) {
      DatabaseDumps.run(postgres.url("public"), DatabaseDumps.read(folder));
      List<String> settings = engine.settings(data, postgres.url("mq"));
      settings.add("--escrowmq.security.encryption-key-file=" + folder.resolve(KEY_FILE));
      settings.add("--escrowmq.storage.jdbc.databases.second.url=" + postgres.url("second"));
      try (ServerProcess server = ServerProcess.startQuickly(ServerProcess.jar(), data, settings)) {
        change(server, "{\"kind\":\"ADD_DATABASE\",\"database\":\"second\"}");
        for (int shard = 0; shard < engine.brokers(); shard++) {
          checkBroker(engine, server, folder, shard);
        }
        change(server, "{\"kind\":\"GROW\",\"shards\":4,\"database\":\"second\"}");
        server.stop();
      }
      try (ServerProcess server = ServerProcess.startQuickly(ServerProcess.jar(), data, settings);
          ServerClients added = new ServerClients(server, 3);
          Connection second = DriverManager.getConnection(postgres.url("second"));
          Statement statement = second.createStatement();
          ResultSet map = statement.executeQuery("select cluster_id from mq_map")) {
        added.createTopic("after-growth");
        added.send("after-growth", "key", "body");
        assertThat(added.bodies("after-growth")).containsExactly("body");
        assertThat(map.next()).isTrue();
        assertThat(map.getString(1))
            .isEqualTo(
                PackedStore.remembered(PackedStore.notesOf(folder, 0))
                    .getProperty("ids.clusterId"));
        server.stop();
      }
    }
  }

  private static void change(ServerProcess server, String change) throws Exception {
    try (ServerClients clients = new ServerClients(server)) {
      // The catalog becomes active shortly after the start.
      await()
          .atMost(AWAIT_TIMEOUT)
          .ignoreExceptions()
          .until(() -> clients.postToCluster("/api/v1/cluster/placement/changes", change) != null);
    }
  }

  /** One at a time, because all these stores have the same member port. */
  @Execution(ExecutionMode.SAME_THREAD)
  @ParameterizedTest
  @MethodSource("raftStores")
  void aRaftStoreOpensWholeAndGoesOn(Path store, @TempDir Path folder) throws Exception {
    opensWholeAndGoesOn(store, folder);
  }

  /** One at a time, because the stores on raft have the same member port. */
  @Execution(ExecutionMode.SAME_THREAD)
  @ParameterizedTest
  @MethodSource("grownClusters")
  void aClusterWithAShardMapOpensWholeAndGoesOn(Path store, @TempDir Path folder) throws Exception {
    PackedStore.unpack(store, folder);
    GrownCluster.verify(titleOf(store), folder, StoredDataIT::checkBroker);
  }

  @Tag("mariadb")
  @ParameterizedTest
  @MethodSource("mariaDbStores")
  void aMariaDbClusterOpensWholeAndGoesOn(Path store, @TempDir Path folder) throws Exception {
    PackedStore.unpack(store, folder);
    try (DevMariaDb mariaDb = DevMariaDb.start()) {
      String url = mariaDb.url("mq");
      try (Connection connection = DriverManager.getConnection(url + "&allowMultiQueries=true");
          Statement statement = connection.createStatement()) {
        statement.execute(DatabaseDumps.read(folder));
      }
      check(Engine.MARIADB, folder, url);
    }
  }

  private static void check(Engine engine, Path folder, String database) throws Exception {
    Path data = folder.resolve("data");
    Path jar = Path.of(System.getProperty("escrowmq.server.jar"));
    List<String> settings = engine.settings(data, database);
    Path keys = folder.resolve(KEY_FILE);
    if (Files.exists(keys)) {
      settings.add("--escrowmq.security.encryption-key-file=" + keys);
    }
    StoredIntake intake = StoredIntake.of(engine, data, database);
    boolean hasIntake = intake.exists();
    try (ServerProcess server = ServerProcess.startQuickly(jar, data, settings)) {
      for (int shard = 0; shard < engine.brokers(); shard++) {
        checkBroker(engine, server, folder, shard);
      }
      if (hasIntake) {
        intake.convert(server);
      }
      server.stop();
    }
    // Only a second start reads the secrets from the encrypted rows.
    if ((engine == Engine.COMMITLOG || engine == Engine.POSTGRESQL) && Files.exists(keys)) {
      settings.addAll(hasIntake ? intake.relaySettings() : List.of());
      try (ServerProcess server = ServerProcess.startQuickly(jar, data, settings);
          ServerClients clients = new ServerClients(server)) {
        assertThat(sendAsApp(server, clients)).isEqualTo(StoreContent.ORDER_COUNT / 2 + 1);
        awaitMessages(clients, StoreContent.ENQUEUED, hasIntake ? 2 : 1);
        server.stop();
      }
    }
  }

  private static void checkBroker(Engine engine, ServerProcess server, Path folder, int shard)
      throws Exception {
    Path notes = PackedStore.notesOf(folder, shard);
    Properties remembered = PackedStore.remembered(notes);
    if (Files.exists(folder.resolve("data").resolve("backups"))) {
      remembered.setProperty(StoredFeature.RESTORED, "true");
    }
    try (ServerClients clients = new ServerClients(server, shard)) {
      boolean restored = remembered.containsKey(StoredFeature.RESTORED);
      if (restored) {
        await("an old transaction is parked after a restore")
            .atMost(AWAIT_TIMEOUT)
            .until(() ->
                clients
                        .get("/api/v1/transactions?state=parked&key=joint-open")
                        .path("transactions")
                        .size()
                    == 1);
      }
      everythingIsThere(
          clients,
          Files.readAllLines(notes.resolve("report.txt")),
          restored || remembered.containsKey(StoredRecoveryEvent.ID)
              ? StoredDataIT::withoutParking
              : line -> line);
      whatWasDueIsDelivered(clients);
      transactionsAreDecided(clients, remembered);
      assertThat(sendAsApp(server, clients)).isEqualTo(StoreContent.ORDER_COUNT / 2);
      StoredFeature.verifyAll(
          StoredFeature.all(engine, server, clients, folder).stream()
              .filter(it -> !it.startsProcess() || checksSlowFeatures(engine))
              .toList(),
          remembered);
      assertThat(clients.get("/api/v1/transactions").path("transactions")).isEmpty();
      assertThat(keysInUse(clients))
          .containsExactly(Files.exists(folder.resolve(KEY_FILE)) ? KEY_ID : "plaintext");
    }
  }

  /** These features store the same rows on every engine, so CI checks them on one engine. */
  private static boolean checksSlowFeatures(Engine engine) {
    return engine == Engine.COMMITLOG
        || engine == Engine.MARIADB
        || Boolean.getBoolean("escrowmq.campaign");
  }

  /** Parking changes a transaction's state, and puts an event before its earlier events. */
  private static String withoutParking(String line) {
    return line.startsWith("transaction ")
        ? line.replace("state: PARKED", "state: HELD").replaceFirst(" events [0-9]+ ", " events ")
        : line;
  }

  private static void everythingIsThere(
      ServerClients clients, List<String> written, UnaryOperator<String> normalized)
      throws Exception {
    Collection<String> found = StoreReport.of(clients).stream().map(normalized).toList();
    List<String> missing =
        written.stream()
            .map(normalized)
            .filter(line -> !found.contains(line) && !FORMER_DEFAULTS.contains(line))
            .toList();
    assertThat(missing).withFailMessage("the store lacks %s; it has%n%s", missing, found).isEmpty();
    assertThat(found.stream().filter(line -> line.startsWith("message ")))
        .as("no message that was not there")
        .hasSize((int) written.stream().filter(line -> line.startsWith("message ")).count())
        .hasSizeGreaterThan(StoreContent.ORDER_COUNT);
  }

  private static void whatWasDueIsDelivered(ServerClients clients) throws Exception {
    awaitMessages(clients, StoreContent.DELAYED, 1);
    awaitMessages(clients, "%25RETRY%25" + ServerClients.GROUP, 1);
    assertThat(clients.bodies(StoreContent.DELAYED)).containsExactly("delayed");
    assertThat(new PopClient(clients, StoreContent.POPPERS, StoreContent.POPPED).pop(2))
        .as("what was handed out and not acknowledged comes again")
        .extracting(message -> new String(message.getBody(), StandardCharsets.UTF_8))
        .containsExactly("popped 0");
  }

  private static void transactionsAreDecided(ServerClients clients, Properties remembered)
      throws Exception {
    List<String> before = clients.bodies(StoreContent.PAYMENTS);
    assertThat(before).containsExactly("committed", "joint-committed 0", "joint-committed 1");
    StoreContent.end(clients, StoreContent.rememberedHalf(remembered, "open"), StoreContent.COMMIT);
    StoreContent.end(
        clients, StoreContent.rememberedHalf(remembered, "committed"), StoreContent.COMMIT);
    StoreContent.commitJoint(clients, remembered.getProperty("joint-open"));
    byHand(clients, remembered.getProperty("open-by-hand.transactionId"), "rollback");
    byHand(clients, remembered.getProperty("parked.transactionId"), "commit");
    assertThat(clients.bodies(StoreContent.PAYMENTS))
        .startsWith(before.toArray(String[]::new))
        .endsWith("open", "joint-open 0", "joint-open 1", "parked")
        .hasSize(before.size() + 4);
  }

  private static void byHand(ServerClients clients, String key, String decision) throws Exception {
    String handle =
        clients
            .get("/api/v1/transactions?key=" + key)
            .path("transactions")
            .path(0)
            .path("handle")
            .asString();
    clients.ask(
        "POST",
        "/api/v1/transactions/" + handle + "/decision",
        "{\"decision\":\"%s\",\"reason\":\"the journal says so\"}".formatted(decision));
  }

  private static List<String> keysInUse(ServerClients clients) throws Exception {
    return clients
        .get("/api/v1/encryption-keys")
        .path("keys")
        .valueStream()
        .filter(key -> key.path("users").asInt() > 0)
        .map(key -> key.path("id").asString())
        .toList();
  }

  /** Sends as a stored user, and returns the message's offset. */
  private static long sendAsApp(ServerProcess server, ServerClients clients) throws Exception {
    DefaultMQProducer app =
        new DefaultMQProducer(
            "apps", new AclClientRPCHook(new SessionCredentials("app", "app-secret")));
    app.setNamesrvAddr(server.nameServer());
    // Clients with the same name would share their connections, even across servers.
    app.setInstanceName("app-" + clients.broker());
    app.setSendMsgTimeout(ServerClients.TIMEOUT_MS);
    app.start();
    try {
      SendResult sent =
          app.send(
              StoreContent.message(StoreContent.ORDERS, "next"),
              clients.queue(StoreContent.ORDERS, 0));
      return sent.getQueueOffset();
    } finally {
      Thread.ofVirtual().start(app::shutdown);
    }
  }

  private static void awaitMessages(ServerClients clients, String topic, int count) {
    await(topic)
        .atMost(AWAIT_TIMEOUT)
        .until(
            () -> clients.get("/api/v1/topics/" + topic).path("messages").asInt(),
            it -> it == count);
  }
}
