package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs two servers and a witness under a mixed load, and kills each server in turn. No acknowledged
 * message may be missing at the end. Prints how long each shard acknowledged nothing.
 */
final class WitnessCampaignIT {

  private static final int TURNS = Integer.getInteger("escrowmq.witness.turns", 10);
  private static final long BURST_PAUSE_MS = 100;
  private static final int STORES = ReplicatedServers.MEMBERS - 1;
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(2);

  @TempDir Path directory;

  private final long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  private final Ledger ledger = new Ledger();
  private final DeliveryChecker verdict = new DeliveryChecker(ledger);
  private final Random random = new Random(seed);
  private final CountDownLatch never = new CountDownLatch(1);

  @Test
  @Tag("campaign")
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void eachMachineIsKilledAndWipedInTurnAndNothingIsLost() throws Exception {
    run(true);
  }

  /**
   * When the other server is killed, only the witness has the entries that the restarted server
   * lacks.
   */
  @Test
  @Tag("campaign")
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void aMachineThatIsBackNeedNotBeUpToDateWhenTheOtherIsKilled() throws Exception {
    run(false);
  }

  private void run(boolean wiped) throws Exception {
    System.out.printf("witness campaign: %d turns, seed %d%n", TURNS, seed);
    try (ReplicatedServers servers =
        ReplicatedServers.startWithWitness(
            directory,
            "--escrowmq.transactions.check-first=2s",
            "--escrowmq.transactions.check-interval=2s",
            "--escrowmq.transactions.check-max=100000")) {
      servers.awaitWell();
      assertThat(
              servers
                  .server(0)
                  .request("POST", "/api/v1/topics", "{\"name\":\"crash-pulse\",\"queues\":1}"))
          .contains("crash-pulse");
      String nameServers = servers.nameServers();
      try (MixedLoad load = new MixedLoad(nameServers, ledger, seed);
          BurstLoad bursts = new BurstLoad(nameServers, ledger, BURST_PAUSE_MS);
          ShardAvailabilityProbe first = new ShardAvailabilityProbe(nameServers, 0);
          ShardAvailabilityProbe second = new ShardAvailabilityProbe(nameServers, 1)) {
        load.createTopics();
        load.start();
        bursts.start();
        VisibleLog live = new VisibleLog(nameServers, "live");
        CountDownLatch done = new CountDownLatch(1);
        Thread reader = Thread.ofPlatform().start(() -> verdict.readUntil(live, done));
        for (int turn = 0; turn < TURNS; turn++) {
          loseMachine(turn, wiped, servers, List.of(first, second));
        }
        done.countDown();
        reader.join();
        load.stopSending();
        bursts.stopSending();
        verdict.settle(live);
        verdict.checkAgainstLedger(live);
        verdict.checkReread(nameServers, live);
        bursts.violations(live).forEach(verdict::add);
        live.close();
        report(load, live, List.of(first, second));
      }
    }
    assertThat(verdict.violations()).isEmpty();
    assertThat(ledger.plainAcknowledged).hasSizeGreaterThan(TURNS * 20);
  }

  private void loseMachine(
      int turn, boolean wiped, ReplicatedServers servers, List<ShardAvailabilityProbe> pulses)
      throws IOException, InterruptedException {
    // Not a wait for a condition: the pause makes the kill happen at a random time.
    never.await(500 + random.nextInt(2500), TimeUnit.MILLISECONDS);
    int which = turn % STORES;
    ServerProcess lost = servers.server(which);
    pulses.forEach(ShardAvailabilityProbe::begin);
    lost.kill();
    for (ShardAvailabilityProbe pulse : pulses) {
      long before = pulse.count() + 1; // One acknowledgement may have been in flight already.
      Awaitility.await("a shard to go on")
          .atMost(AWAIT_TIMEOUT)
          .until(() -> pulse.count() > before);
    }
    List<Long> silencesMs = pulses.stream().map(ShardAvailabilityProbe::noteMs).toList();
    if (wiped) {
      ReplicatedServers.wipe(directory, which);
    }
    lost.restart();
    if (wiped || turn == TURNS - 1) {
      servers.awaitWell();
    }
    System.out.printf(
        "turn %d, machine %d: shards were silent for %s ms; %s%n",
        turn + 1, which, silencesMs, ledger.summary());
  }

  private void report(MixedLoad load, VisibleLog live, List<ShardAvailabilityProbe> pulses) {
    List<Long> silencesMs =
        pulses.stream().flatMap(pulse -> pulse.silencesMs().stream()).sorted().toList();
    System.out.printf(
        "witness campaign: %s; failed: %d sends, %d reads; %d messages visible; silences of shards:"
            + " median %d ms, longest %d ms; load %.0f; %d violations; seed %d%n",
        ledger.summary(),
        load.failures(),
        verdict.failedReads(),
        live.copies().size(),
        silencesMs.get(silencesMs.size() / 2),
        silencesMs.getLast(),
        ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
        verdict.violations().size(),
        seed);
  }
}
