package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.postgres.ReplicatedPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.io.Writer;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
 * Debian's PostgreSQL and an installed MariaDB, with their dump programs.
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
      for (Engine engine : engines().filter(it -> !Files.exists(packed(it))).toList()) {
        writers.execute(() -> {
          try {
            Path scratch = Files.createTempDirectory(Path.of("target"), engine.title() + "-");
            new StoreWriter().write(engine, scratch.toAbsolutePath());
            System.err.println("recorded " + engine.title());
          } catch (Exception | AssertionError e) {
            failed.set(true);
            new IllegalStateException("cannot record " + engine.title(), e).printStackTrace();
          }
        });
      }
    }
    // The official client leaves threads that would keep the JVM alive.
    System.exit(failed.get() ? 1 : 0);
  }

  private static Path packed(Engine engine) {
    return STORES.resolve(engine.title() + ".zip");
  }

  private static Path postgresPrograms() throws IOException {
    return ReplicatedPostgres.programs()
        .orElseThrow(() -> new IOException("PostgreSQL is missing: apt-get install postgresql"));
  }

  static Stream<Engine> engines() {
    String wanted = System.getProperty("stores.engine", "");
    return wanted.isEmpty() ? Stream.of(Engine.values()) : Stream.of(Engine.titled(wanted));
  }

  @ParameterizedTest
  @MethodSource("engines")
  void write(Engine engine, @TempDir Path scratch) throws Exception {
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
    try (ReplicatedPostgres postgres = new ReplicatedPostgres(postgresPrograms(), false)) {
      write(engine, scratch, postgres.primaryUrl("mq"));
    }
  }

  private static void write(Engine engine, Path scratch, String database) throws Exception {
    Path jar = Path.of(System.getProperty("escrowmq.server.jar"));
    Path folder = Files.createDirectories(scratch.resolve("packed"));
    Path data = Files.createDirectories(folder.resolve("data"));
    IntakeRows intake = new IntakeRows(engine, engine.intakeUrl(data, database));
    intake.create(jar);
    intake.leave("moved");
    intake.leaveWrong();
    prepare(folder, engine.settings(data, database));
    Files.createDirectories(folder.resolve(StoredArchive.BUCKET));
    ServerProcess server = ServerProcess.startQuickly(jar, data, engine.settings(data, database));
    try (ServerClients clients = new ServerClients(server)) {
      Properties remembered = new Properties();
      // First, so that the delayed messages of StoreContent are still pending at the end.
      StoredFeature.writeAll(StoredFeature.all(server, clients, folder), remembered);
      remembered.putAll(new StoreContent(clients).write());
      try (Writer out = Files.newBufferedWriter(folder.resolve("remembered.properties"))) {
        remembered.store(out, null);
      }
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> clients.get("/api/v1/topics/enqueued").path("messages").asInt() == 1);
      // A check-back to the producer would change the open transactions after the report.
      clients.producer().shutdown();
      Collection<String> report = StoreReport.of(clients);
      assertThat(report).hasSizeGreaterThan(100);
      Files.write(folder.resolve("report.txt"), report);
      if (engine == Engine.COMMITLOG) {
        backUp(clients);
        Files.move(data.resolve("backups"), scratch.resolve("backups"));
      }
      server.stop();
    } finally {
      server.close();
    }
    intake.leave("left");
    if (engine.isOnPostgres()) {
      dump(database, folder.resolve("dump.sql"));
    } else if (engine == Engine.MARIADB) {
      dumpMariaDb(database, folder.resolve("dump.sql"));
    }
    Files.createDirectories(STORES);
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
    Files.move(store, packed(engine));
  }

  private static void prepare(Path folder, List<String> settings) throws Exception {
    try (ServerProcess server =
            ServerProcess.startQuickly(ServerProcess.jar(), folder.resolve("data"), settings);
        ServerClients clients = new ServerClients(server)) {
      for (StoredFeature feature : StoredFeature.all(server, clients, folder)) {
        feature.prepare();
      }
      server.stop();
    }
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

  /** The whole database as statements that any connection can execute. */
  private static void dump(String url, Path file) throws IOException, InterruptedException {
    String libpq = url.substring("jdbc:".length()).replaceAll("&currentSchema=.*", "");
    String program = postgresPrograms().resolve("pg_dump").toString();
    runInto(file, program, "--inserts", "--no-owner", "--no-privileges", "--dbname", libpq);
  }

  /** Dumps the database with the cluster tables, and the database of the only shard. */
  private static void dumpMariaDb(String url, Path file) throws IOException, InterruptedException {
    int port = URI.create(url.substring("jdbc:".length())).getPort();
    runInto(
        file,
        "mariadb-dump",
        "--no-defaults",
        "--host=127.0.0.1",
        "--port=" + port,
        "--user=root",
        "--hex-blob",
        "--skip-comments",
        "--databases",
        "mq",
        "mq_0");
  }

  private static void runInto(Path file, String... command)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .redirectOutput(file.toFile())
            .start();
    assertThat(process.waitFor()).as("exit status of %s", command[0]).isZero();
  }
}
