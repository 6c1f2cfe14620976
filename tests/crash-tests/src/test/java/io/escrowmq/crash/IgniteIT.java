package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Servers and commands that load the plug-in {@code ignite}, on a cluster of three nodes. */
@Tag("ignite")
final class IgniteIT {
  private static final int TRANSACTIONS_PER_STORE = 50;

  @AutoClose private static DevIgnite ignite;

  private final Path directory = ServerProcess.newFolder("ignite");
  private final long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  private final Ledger ledger = new Ledger();

  @BeforeAll
  static void startIgnite() {
    ignite = DevIgnite.start(3);
  }

  @Test
  void killsOfNodesAndOfServersLoseNothing() throws Exception {
    int rounds = Integer.getInteger("escrowmq.rounds", 20);
    ClusterCampaign campaign = new ClusterCampaign(directory, rounds, seed, Duration.ofSeconds(60));

    assertThat(campaign.run(new IgniteFaults(ignite))).isEmpty();
  }

  /**
   * Each store adds messages, and passes its open transactions and delayed messages on to the next
   * store.
   */
  @Test
  void aStoreIsCopiedFromTheCommitlogBackedUpRestoredAndCopiedBack() throws Exception {
    Store first = new Store("commitlog", directory.resolve("first"));
    Store copied = new Store("ignite", directory.resolve("copied"));
    Store restored = new Store("ignite", directory.resolve("restored"));
    Store last = new Store("commitlog", directory.resolve("last"));

    sendAndStop(first);
    run(List.of("storage", "copy"), first.as("--from"), copied.as("--to"));
    try (ServerProcess server = copied.start()) {
      send(server);
      ServerCommand.run(
          ServerProcess.jar(),
          "backup",
          "--data",
          copied.data().toString(),
          "--to",
          "monday",
          "--verify");
      server.stop();
    }
    run(
        List.of("restore"),
        List.of("--from", copied.data() + "-backups/monday"),
        restored.as("--to"));
    sendAndStop(restored);
    run(List.of("storage", "copy"), restored.as("--from"), last.as("--to"));

    try (ServerProcess server = last.start();
        MixedLoad answersCheckBacks = new MixedLoad(server.nameServer(), ledger, seed, 10);
        VisibleLog visible = new VisibleLog(server.nameServer(), "last")) {
      send(answersCheckBacks);
      DeliveryChecker checker = new DeliveryChecker(ledger);
      checker.settle(visible);
      checker.checkAgainstLedger(visible);
      assertThat(checker.violations()).isEmpty();
    }
  }

  private void sendAndStop(Store store) throws Exception {
    try (ServerProcess server = store.start()) {
      send(server);
      server.stop();
    }
  }

  private void send(ServerProcess server) throws Exception {
    try (MixedLoad load = new MixedLoad(server.nameServer(), ledger, seed, 10)) {
      send(load);
    }
  }

  private void send(MixedLoad load) throws Exception {
    int target = ledger.transactionCommitted.size() + TRANSACTIONS_PER_STORE;
    load.createTopics();
    load.start();
    await().atMost(Duration.ofMinutes(2)).until(() -> ledger.transactionCommitted.size() >= target);
    load.stopSending();
  }

  private static void run(List<String> command, List<String> from, List<String> to) {
    List<String> words = new ArrayList<>(command);
    words.addAll(from);
    words.addAll(to);
    System.out.print(ServerCommand.run(ServerProcess.jar(), words.toArray(String[]::new)));
  }

  /** A store in Ignite is named after its data directory. */
  private record Store(String engine, Path data) {
    ServerProcess start() {
      List<String> settings = new ArrayList<>(engineSettings());
      settings.add("--escrowmq.storage.type=" + engine);
      settings.add("--escrowmq.transactions.check-first=2s");
      settings.add("--escrowmq.transactions.check-interval=2s");
      settings.add("--escrowmq.transactions.check-max=100000");
      return ServerProcess.startQuickly(ServerProcess.jar(), data, settings);
    }

    /** Returns the options that name this store as {@code --from} or {@code --to}. */
    List<String> as(String side) {
      List<String> words = new ArrayList<>(List.of(side, engine + ":" + data));
      engineSettings()
          .forEach(setting -> words.add(setting.replace("--escrowmq.", side + "-set=")));
      return words;
    }

    private List<String> engineSettings() {
      return engine.equals("ignite")
          ? ignite.serverSettings(data.getFileName().toString())
          : List.of();
    }
  }
}
