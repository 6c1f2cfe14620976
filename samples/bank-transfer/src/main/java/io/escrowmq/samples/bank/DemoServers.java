package io.escrowmq.samples.bank;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.server.process.MemberSettings;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The servers of a run: a single server, three replicating servers, or two servers on an Apache
 * Ignite cluster. One server is the leader.
 */
final class DemoServers implements AutoCloseable {
  private static final Duration LEADER_TIMEOUT = Duration.ofMinutes(1);
  private static final long POLL_INTERVAL_MS = 100;
  private static final int IGNITE_NODES = 3;

  private final DemoOptions options;
  private final Path jar;
  private final Path folder;
  private final List<ServerProcess> members = new CopyOnWriteArrayList<>();
  private volatile @Nullable DevIgnite ignite;
  private int kills;
  private int igniteKills;

  DemoServers(DemoOptions options, Path jar, Path folder) {
    this.options = options;
    this.jar = jar;
    this.folder = folder;
  }

  /**
   * Launches all servers before waiting until they are ready, because the members of a cluster wait
   * for each other.
   */
  void start() throws IOException {
    if (options.cluster()) {
      for (List<String> settings : MemberSettings.of(1)) {
        launch(folder.resolve("server-" + members.size()), settings);
      }
    } else if (options.startsIgnite()) {
      launchOnIgnite();
    } else {
      launch(folder.resolve("server"), List.of());
    }
    members.forEach(member -> await(member, member::awaitReady));
  }

  private void launchOnIgnite() throws IOException {
    DevIgnite database = DevIgnite.start(IGNITE_NODES);
    ignite = database;
    for (String name : List.of("server-0", "server-1")) {
      List<String> settings = new ArrayList<>(database.serverSettings("demo"));
      settings.add("--escrowmq.cluster.shards=1");
      settings.add("--escrowmq.cluster.server-name=" + name);
      launch(folder.resolve(name), settings);
    }
  }

  private void launch(Path dataDir, List<String> own) throws IOException {
    List<String> settings = new ArrayList<>(own);
    // Checks back sooner and more often than by default, to keep the demo short.
    settings.add("--escrowmq.transactions.check-first=2s");
    settings.add("--escrowmq.transactions.check-interval=3s");
    settings.addAll(options.settings());
    members.add(ServerProcess.launch(options.java(), jar, dataDir, fastStart(), settings));
  }

  /**
   * Returns the JVM options for the class cache that {@code ./mq} prepared, if it is up to date.
   */
  private List<String> fastStart() throws IOException {
    Path cache = Path.of(jar.toString().replaceFirst("[.]jar$", ".aot"));
    if (!Files.exists(cache)
        || Files.getLastModifiedTime(cache).compareTo(Files.getLastModifiedTime(jar)) < 0) {
      return List.of();
    }
    return List.of("-XX:+UseCompactObjectHeaders", "-XX:AOTCache=" + cache);
  }

  private void await(ServerProcess server, Runnable ready) {
    try {
      ready.run();
    } catch (IllegalStateException e) {
      throw failure(
          server,
          server.isAlive()
              ? "The server was not ready in time"
              : "The server stopped while starting, with exit code " + server.exitCode());
    }
  }

  private DemoFailure failure(ServerProcess server, String reason) {
    return new DemoFailure(
        reason + ". Its last lines:\n  " + server.logTail().replace("\n", "\n  "),
        "Read its log, kept at %s. The server needs Java 25; it was run with %s."
            .formatted(server.log(), options.java()));
  }

  /** Returns the name servers' {@code host:port} list in the format that clients expect. */
  String nameServers() {
    return members.stream().map(ServerProcess::nameServer).collect(Collectors.joining(";"));
  }

  /** Returns the server that currently accepts messages. */
  ServerProcess leader() throws InterruptedException {
    if (members.size() == 1) {
      return members.get(0);
    }
    long deadline = System.nanoTime() + LEADER_TIMEOUT.toNanos();
    while (System.nanoTime() < deadline) {
      for (ServerProcess member : members) {
        if (member.get("/api/v1/cluster").contains("\"cluster-shards-served-here\":1")) {
          return member;
        }
      }
      TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
    }
    throw new DemoFailure(
        "No server became leader within " + LEADER_TIMEOUT.toSeconds() + " s.",
        "Read their logs, kept in " + folder + ".");
  }

  /** Kills a server with SIGKILL, without a graceful shutdown. */
  void kill(ServerProcess server) {
    server.kill();
    kills++;
  }

  /** Kills an Ignite node with SIGKILL. The node stays down. */
  void killIgniteNode() {
    Objects.requireNonNull(ignite).kill(Math.floorMod(options.seed(), IGNITE_NODES));
    igniteKills++;
  }

  int igniteKills() {
    return igniteKills;
  }

  /** Starts a killed server again, on the same data and the same ports. */
  void restart(ServerProcess server) {
    await(server, server::restart);
  }

  /** Returns the number of server kills. */
  int kills() {
    return kills;
  }

  /** Fails with the end of a server's log if the server has stopped unexpectedly. */
  void checkAlive() {
    for (ServerProcess member : members) {
      if (!member.isAlive()) {
        throw failure(
            member, "The server stopped unexpectedly with exit code " + member.exitCode());
      }
    }
  }

  @Override
  public void close() {
    members.forEach(ServerProcess::close);
    if (ignite != null) {
      ignite.close();
    }
  }
}
