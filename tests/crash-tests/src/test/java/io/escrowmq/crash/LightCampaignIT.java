package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The light client neither loses nor duplicates a message. {@code -Descrowmq.rounds=10} sets the
 * number of kills.
 */
@Tag("campaign")
final class LightCampaignIT {

  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 100);

  @TempDir Path directory;

  @Test
  void aKillOfEachLosesAndDoublesNothing() throws Exception {
    assertThat(alone(1, "--escrowmq.storage.type=commitlog")).isEmpty();
  }

  @Test
  void onCommitlog() throws Exception {
    assertThat(alone(ROUNDS, "--escrowmq.storage.type=commitlog")).isEmpty();
  }

  @Test
  void onRocksDb() throws Exception {
    assertThat(alone(ROUNDS, "--escrowmq.storage.type=rocksdb")).isEmpty();
  }

  @Test
  void onPostgres() throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      assertThat(
              alone(
                  ROUNDS,
                  "--escrowmq.storage.type=jdbc",
                  "--escrowmq.storage.jdbc.url=" + database.url("light")))
          .isEmpty();
    }
  }

  @Test
  void onThreeServers() throws Exception {
    try (ReplicatedServers servers = ReplicatedServers.start(directory)) {
      servers.awaitEachAtItsMember();
      servers.createTopics();
      LightCampaign campaign = new LightCampaign(servers.nameServers());
      assertThat(
              campaign.run(ROUNDS, round -> killLeader(servers, round % ReplicatedServers.MEMBERS)))
          .isEmpty();
    }
  }

  static Duration killLeader(ReplicatedServers servers, int member) {
    long before = System.nanoTime();
    servers.server(member).kill();
    servers.awaitServedWithout(member);
    Duration gap = Duration.ofNanos(System.nanoTime() - before);
    servers.server(member).restart();
    servers.awaitEachAtItsMember();
    return gap;
  }

  private List<String> alone(int rounds, String... storage) throws Exception {
    try (ServerProcess server = startAsking(directory, storage)) {
      return new LightCampaign(server.nameServer()).run(rounds, killerOf(server));
    }
  }

  /**
   * Starts a server that sends a check-back for each open transaction every second, without a
   * limit.
   */
  static ServerProcess startAsking(Path directory, String... storage) {
    List<String> settings = new ArrayList<>(List.of(storage));
    settings.add("--escrowmq.transactions.check-first=1s");
    settings.add("--escrowmq.transactions.check-interval=1s");
    settings.add("--escrowmq.transactions.check-max=0");
    return ServerProcess.startQuickly(ServerProcess.jar(), directory.resolve("data"), settings);
  }

  static LightCampaign.Killer killerOf(ServerProcess server) {
    return _ -> {
      server.kill();
      server.restart();
      return Duration.ZERO;
    };
  }
}
