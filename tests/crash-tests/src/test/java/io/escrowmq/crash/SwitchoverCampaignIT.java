package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.dev.mariadb.ReplicatedMySql;
import io.escrowmq.dev.postgres.ReplicatedPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Planned switchovers of the database under load, with default settings: one server without shards,
 * and two servers with two shards. The former primary keeps running, and applies nothing during the
 * round. Neither servers nor clients are restarted.
 */
@Tag("campaign")
final class SwitchoverCampaignIT {
  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 10);

  /** Measured from the moment at which the new primary accepts writes. */
  private static final Duration MAX_RESUME_TIME = Duration.ofSeconds(10);

  private interface Switchover {
    void run(int round) throws Exception;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void onPostgres(int servers) throws Exception {
    Optional<Path> programs = ReplicatedPostgres.programs();
    assumeInstalled(programs.isPresent(), "Debian's package postgresql");
    try (ReplicatedPostgres database = new ReplicatedPostgres(programs.get())) {
      run(
          "postgres",
          database.url(),
          servers,
          round -> {
            if (round > 1) {
              database.addStandby();
            }
            // With a period of three rounds, both hosts of the URL meet both procedures.
            if (round % 3 == 0) {
              database.switchOver();
            } else {
              database.switchOverKeepingSessions();
            }
          });
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void onMySql(int servers) throws Exception {
    assumeInstalled(DevMySql.isInstalled(), "MySQL (MQ_MYSQLD)");
    try (ReplicatedMySql database = ReplicatedMySql.startMySql()) {
      run("mysql", database.url("mq"), servers, _ -> database.switchOver());
    }
  }

  private static void assumeInstalled(boolean installed, String program) {
    if (!installed) {
      System.out.println("left out: SwitchoverCampaignIT needs " + program);
    }
    Assumptions.assumeTrue(installed, "needs " + program);
  }

  private static void run(String product, String url, int count, Switchover switchover)
      throws Exception {
    String name = "switchover-" + product + (count == 1 ? "" : "-shards");
    List<ServerProcess> servers = new ArrayList<>();
    try {
      while (servers.size() < count) {
        List<String> settings =
            new ArrayList<>(
                List.of("--escrowmq.storage.type=jdbc", "--escrowmq.storage.jdbc.url=" + url));
        if (count > 1) {
          settings.add("--escrowmq.cluster.shards=" + count);
          settings.add("--escrowmq.cluster.server-name=server-" + servers.size());
        }
        servers.add(
            ServerProcess.start(ServerProcess.newFolder(name), settings.toArray(String[]::new)));
      }
      if (count > 1) {
        ClusterServers.awaitShared(servers.getFirst(), servers.getLast());
      }
      runRounds(name, servers, switchover);
    } finally {
      servers.forEach(ServerProcess::close);
    }
  }

  private static void runRounds(String name, List<ServerProcess> servers, Switchover switchover)
      throws Exception {
    String topic = "{\"name\":\"" + SwitchoverLoad.TOPIC + "\",\"queues\":2}";
    assertThat(servers.getFirst().request("POST", "/api/v1/topics", topic))
        .contains(SwitchoverLoad.TOPIC);
    List<Duration> resumeTimes = new ArrayList<>();
    try (SwitchoverLoad load =
        new SwitchoverLoad(
            servers.stream().map(ServerProcess::nameServer).collect(Collectors.joining(";")))) {
      load.awaitSends(servers.size());
      for (int round = 1; round <= ROUNDS; round++) {
        switchover.run(round);
        long switchedNanos = System.nanoTime();
        load.awaitSends(servers.size());
        resumeTimes.add(Duration.ofNanos(System.nanoTime() - switchedNanos));
        System.out.printf(
            "%s, round %d: sends resumed on every broker after %d ms%n",
            name, round, resumeTimes.getLast().toMillis());
        // The next round would make the former primary current again, and hide stale reads.
        load.awaitDelayedMessages();
      }
      System.out.println(name + ": " + load.stopAndRecount());
    }
    assertThat(resumeTimes).allSatisfy(time -> assertThat(time).isLessThan(MAX_RESUME_TIME));
    assertThat(servers).allMatch(ServerProcess::isAlive);
  }
}
