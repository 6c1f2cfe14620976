package io.escrowmq.crash;

import io.escrowmq.crash.GrpcClientMain.Role;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Kills a server with SIGKILL at random moments under a mixed load. Checks, during and after the
 * kills, that no acknowledged message is lost, no undecided message is visible, no decision is
 * reversed, offsets have no gaps, and the message at an offset never changes.
 */
final class KillCampaign {

  private final Path directory;
  private final List<String> storage;
  private final int kills;
  private final long seed;
  private final Clients clients;
  private final Ledger ledger = new Ledger();
  private final DeliveryChecker verdict = new DeliveryChecker(ledger);

  /**
   * Prepares a campaign.
   *
   * @param storage the server's settings that choose its storage engine
   * @param clients the clients that produce the load
   */
  KillCampaign(Path directory, List<String> storage, int kills, long seed, Clients clients) {
    this.clients = clients;
    this.storage = storage;
    this.directory = directory;
    this.kills = kills;
    this.seed = seed;
  }

  /** The protocol that clients speak. */
  enum Clients {
    /** Remoting clients in the test's JVM. */
    REMOTING,
    /** gRPC clients in separate processes, which are killed too. */
    GRPC,
    /** Like {@link #GRPC}, with more processes. */
    MANY_GRPC
  }

  private Load load(ServerProcess server) throws Exception {
    return switch (clients) {
      case REMOTING -> new MixedLoad(server.nameServer(), ledger, seed);
      case GRPC ->
          new GrpcLoad(server, ledger, directory, List.of(Role.SENDER, Role.SIMPLE_CONSUMER));
      case MANY_GRPC ->
          new GrpcLoad(
              server,
              ledger,
              directory,
              List.of(Role.SENDER, Role.SENDER, Role.SIMPLE_CONSUMER, Role.PUSH_CONSUMER));
    };
  }

  /** Runs the campaign; returns every violation found. */
  List<String> run() throws Exception {
    System.out.printf("kill campaign on %s: %d kills, seed %d%n", storage, kills, seed);
    List<String> settings = new ArrayList<>(storage);
    settings.add("--escrowmq.transactions.check-first=2s");
    settings.add("--escrowmq.transactions.check-interval=2s");
    settings.add("--escrowmq.transactions.check-max=100000");
    // Lets a restarted gRPC sender roll back the half messages of its predecessor.
    settings.add("--escrowmq.transactions.one-service-per-user=" + MixedLoad.TRANSACTIONAL);
    try (ServerProcess server =
            ServerProcess.start(directory.resolve("data"), settings.toArray(String[]::new));
        Load load = load(server)) {
      load.start();
      VisibleLog live = killAndRead(server, load);
      load.stopSending();
      load.report();
      verdict.settle(live);
      load.report();
      load.violations(live).forEach(verdict::add);
      verdict.checkAgainstLedger(live);
      verdict.checkReread(server.nameServer(), live);
      live.close();
      System.out.printf(
          "kill campaign: %s; failed: %d sends, %d reads; %d messages visible; %d violations; seed %d%n",
          ledger.summary(),
          load.failures(),
          verdict.failedReads(),
          live.copies().size(),
          verdict.violations().size(),
          seed);
    }
    return verdict.violations();
  }

  private VisibleLog killAndRead(ServerProcess server, Load load) throws Exception {
    VisibleLog live = new VisibleLog(server.nameServer(), "live");
    CountDownLatch done = new CountDownLatch(1);
    Thread reader = new Thread(() -> verdict.readUntil(live, done), "live-reader");
    reader.start();
    Random random = new Random(seed);
    CountDownLatch never = new CountDownLatch(1);
    for (int kill = 1; kill <= kills; kill++) {
      load.beforeKill(random);
      // Not a wait for a condition: the pause makes the kill happen at a random time.
      never.await(300 + random.nextInt(2200), TimeUnit.MILLISECONDS);
      server.kill();
      server.restart();
      if (kill % 10 == 0 || kill == kills) {
        load.report();
        System.out.printf("kill campaign: %d of %d kills; %s%n", kill, kills, ledger.summary());
      }
    }
    never.await(1, TimeUnit.SECONDS);
    done.countDown();
    reader.join();
    return live;
  }
}
