package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.postgres.ReplicatedPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Writes the stores that {@link StoredDataIT} opens. {@code ./mq release} runs {@link #main}. Each
 * store takes two minutes, because it waits for two retention passes. The stores on databases need
 * Debian's PostgreSQL and an installed MariaDB, with their dump programs. {@link InterruptedStore}
 * also needs the packaged modules {@code migration} and {@code dev-rocketmq} in the server's source
 * tree.
 *
 * <p>This command records one engine's store between releases, with the server of a given jar:
 *
 * <pre>
 * mvn package -pl :compatibility-tests -am -Dsurefire.failIfNoSpecifiedTests=false -Dtest=StoreWriter -Descrowmq.server.jar=COMMIT/mq-server.jar -Dstores.version=COMMIT -Dstores.engine=raft
 * </pre>
 *
 * <p>Set the clock back as {@code tools/packaging/release.sh} does, so that everything in the store
 * that has a time is due on every machine.
 */
final class StoreWriter {
  private static final Path STORES =
      Path.of("src", "test", "resources", "stores", System.getProperty("stores.version", "next"));

  /** Writes all missing stores concurrently, because the writers mostly wait. */
  public static void main(String[] arguments) {
    AtomicBoolean failed = new AtomicBoolean();
    try (ExecutorService writers = Executors.newCachedThreadPool()) {
      for (String title : titles().filter(it -> !Files.exists(packed(it))).toList()) {
        writers.execute(() -> {
          try {
            Path scratch = Files.createTempDirectory(Path.of("target"), title + "-");
            new StoreWriter().write(title, scratch.toAbsolutePath());
            System.err.println("recorded " + title);
          } catch (Exception | AssertionError e) {
            failed.set(true);
            new IllegalStateException("cannot record " + title, e).printStackTrace();
          }
        });
      }
    }
    // The official client leaves threads that would keep the JVM alive.
    System.exit(failed.get() ? 1 : 0);
  }

  private static Path packed(String title) {
    return STORES.resolve(title + ".zip");
  }

  static Stream<String> titles() {
    String wanted = System.getProperty("stores.engine", "");
    return wanted.isEmpty()
        ? Stream.of(
                Stream.of(Engine.values()).map(Engine::title),
                Stream.of(InterruptedStore.TITLE),
                GrownCluster.TITLES.stream())
            .flatMap(titles -> titles)
        : Stream.of(wanted.split(",", -1));
  }

  @ParameterizedTest
  @MethodSource("titles")
  void write(String title, @TempDir Path scratch) throws Exception {
    Files.createDirectories(STORES);
    if (title.equals(InterruptedStore.TITLE)) {
      try (ReplicatedPostgres postgres = new ReplicatedPostgres(DatabaseDumps.postgresPrograms())) {
        new InterruptedStore(scratch, postgres.primaryUrl("mq")).write();
      }
      PackedStore.pack(scratch, packed(title));
      return;
    }
    if (GrownCluster.TITLES.contains(title)) {
      GrownCluster.write(title, scratch);
      PackedStore.pack(scratch, packed(title));
      return;
    }
    Engine engine = Engine.titled(title);
    if (engine == Engine.MARIADB) {
      try (DevMariaDb mariaDb = DevMariaDb.start()) {
        write(engine, scratch, mariaDb.url("mq"));
      }
      return;
    }
    if (!engine.isOnPostgres()) {
      write(engine, scratch, "");
      return;
    }
    // The embedded PostgreSQL has no pg_dump, and an installed one refuses a newer server.
    try (ReplicatedPostgres postgres = new ReplicatedPostgres(DatabaseDumps.postgresPrograms())) {
      write(engine, scratch, postgres.primaryUrl("mq"));
    }
  }

  private static void write(Engine engine, Path scratch, String database) throws Exception {
    Path jar = Path.of(System.getProperty("escrowmq.server.jar"));
    Path folder = Files.createDirectories(scratch.resolve("packed"));
    Path data = Files.createDirectories(folder.resolve("data"));
    prepare(engine, folder, engine.settings(data, database));
    Files.createDirectories(folder.resolve(StoredArchive.BUCKET));
    List<ServerClients> brokers = new ArrayList<>();
    try (ServerProcess server =
        ServerProcess.startQuickly(jar, data, engine.settings(data, database))) {
      for (int shard = 0; shard < engine.brokers(); shard++) {
        ServerClients clients = new ServerClients(server, shard);
        brokers.add(clients);
        fill(
            clients,
            StoredFeature.all(engine, server, clients, folder),
            PackedStore.notesOf(folder, shard));
      }
      for (int shard = 0; shard < engine.brokers(); shard++) {
        Collection<String> report = StoreReport.of(brokers.get(shard));
        assertThat(report).hasSizeGreaterThan(100);
        Files.write(PackedStore.notesOf(folder, shard).resolve("report.txt"), report);
      }
      if (engine == Engine.COMMITLOG) {
        backUp(brokers.get(0));
        Files.move(Path.of(data + "-backups"), scratch.resolve("backups"));
      }
      server.stop();
    } finally {
      brokers.forEach(ServerClients::close);
    }
    if (engine.isOnPostgres()) {
      DatabaseDumps.dumpPostgres(database, folder.resolve("dump.sql"));
    } else if (engine == Engine.MARIADB) {
      DatabaseDumps.dumpMariaDb(database, folder.resolve("dump.sql"));
    }
    Files.deleteIfExists(folder.resolve("data.log"));
    Path store = scratch.resolve("store.zip");
    PackedStore.pack(folder, store);
    if (engine == Engine.COMMITLOG) {
      // Once more, with the backup in place of the store.
      Files.move(data.resolve("commitlog"), scratch.resolve("commitlog"));
      Files.move(scratch.resolve("backups"), data.resolve("backups"));
      PackedStore.pack(folder, STORES.resolve(StoredDataIT.BACKUP));
    }
    // Last, because main skips an engine whose file exists.
    Files.move(store, packed(engine.title()));
  }

  private static void prepare(Engine engine, Path folder, List<String> settings) throws Exception {
    runOnEachBroker(
        engine,
        folder,
        settings,
        (server, clients) ->
            StoredFeature.prepareAll(StoredFeature.all(engine, server, clients, folder)));
    settings.addAll(StoredProposal.SETTINGS);
    runOnEachBroker(
        engine, folder, settings, (server, clients) -> new StoredProposal(clients).propose());
  }

  private interface BrokerTask {
    void run(ServerProcess server, ServerClients clients) throws Exception;
  }

  private static void runOnEachBroker(
      Engine engine, Path folder, List<String> settings, BrokerTask task) throws Exception {
    try (ServerProcess server =
        ServerProcess.startQuickly(ServerProcess.jar(), folder.resolve("data"), settings)) {
      for (int shard = 0; shard < engine.brokers(); shard++) {
        try (ServerClients clients = new ServerClients(server, shard)) {
          task.run(server, clients);
        }
      }
      server.stop();
    }
  }

  private static void fill(ServerClients clients, List<StoredFeature> features, Path notes)
      throws Exception {
    Properties remembered = new Properties();
    // First, so that the delayed messages of StoreContent are still pending at the end.
    StoredFeature.writeAll(features, remembered);
    remembered.putAll(new StoreContent(clients).write());
    PackedStore.remember(notes, remembered);
    if (clients.isFirstShard()) {
      clients.createTopic(StoreContent.ENQUEUED);
      clients.send(StoreContent.ENQUEUED, "moved", "moved");
    }
    // A check-back to the producer would change the open transactions after the report.
    clients.producer().shutdown();
  }

  private static void backUp(ServerClients clients) throws Exception {
    String backups = "/api/v1/backups";
    clients.ask("POST", backups, "{\"to\":\"%s\"}".formatted(StoredDataIT.BACKUP_NAME));
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> clients.get(backups + "/" + StoredDataIT.BACKUP_NAME).path("state").asString(),
            "FINISHED"::equals);
  }
}
