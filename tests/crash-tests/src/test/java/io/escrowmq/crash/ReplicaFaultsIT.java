package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three servers that replicate, under record batches and single, delayed and transactional
 * messages. In each round the leader of a shard is killed or paused until the others serve its
 * shards, or loses its data; or all members are killed. Unlike {@link MachineCampaignIT}, this
 * campaign needs no root and measures no time. {@code -Descrowmq.rounds=100}.
 */
final class ReplicaFaultsIT {

  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 20);
  private static final long SINGLE_PAUSE_MS = 100;
  private static final long BURST_PAUSE_MS = 100;

  @TempDir Path directory;

  private final long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  private final Random random = new Random(seed);
  private final Ledger ledger = new Ledger();
  private final DeliveryChecker verdict = new DeliveryChecker(ledger);

  @Test
  void aKillOfALeaderLosesNothing() throws Exception {
    try (ReplicatedServers servers = start()) {
      servers.awaitWell();
      for (int member = 0; member < ReplicatedServers.MEMBERS; member++) {
        // Other warnings can be right on a busy machine, where a leader may lose its lease.
        assertThat(servers.server(member).log())
            .content()
            .doesNotContain("JRaft SET", "VoteResponse", "Vulnerable protobuf", "WARNING:");
      }
      underLoad(
          servers,
          1,
          () -> {
            int member = servers.serverOf(0);
            servers.server(member).kill();
            servers.awaitServedWithout(member);
            return "member " + member + " killed";
          });
    }
  }

  @Test
  @Tag("campaign")
  @Timeout(value = 4, unit = TimeUnit.HOURS)
  void faultsOfLeadersLoseNothing() throws Exception {
    try (ReplicatedServers servers = start()) {
      underLoad(servers, ROUNDS, () -> strike(servers));
    }
  }

  /**
   * Checks that the brokers take back no offset. The group has one member, because a queue's former
   * owner commits an older offset itself. Before that client's heartbeat, a restarted broker must
   * apply the commit, which looks exactly like a pull consumer's seek.
   */
  @Test
  @Tag("campaign")
  @Timeout(value = 4, unit = TimeUnit.HOURS)
  void killsOfAllMembersLoseNothingAndNoOffsetStepsBack() throws Exception {
    try (ReplicatedServers servers = start();
        ContinuingConsumer _ = new ContinuingConsumer(servers.nameServers());
        OffsetMonitor offsets = new OffsetMonitor(servers.nameServers())) {
      underLoad(
          servers,
          ROUNDS,
          () -> {
            offsets.awaitProgress();
            servers.killAndRestartAll();
            offsets.awaitProgress();
            assertThat(offsets.violations()).isEmpty();
            return "all members killed";
          });
      assertThat(offsets.violations()).isEmpty();
    }
  }

  /** The stores keep messages for a minute only, so the final read comes from the archive. */
  @Test
  @Tag("campaign")
  @Timeout(value = 4, unit = TimeUnit.HOURS)
  void faultsOfLeadersLeaveNoGapInTheArchive() throws Exception {
    try (ReplicatedServers servers =
        start(
            "--escrowmq.storage.raft.segment-bytes=64KB",
            "--escrowmq.storage.retention.max-age=60s",
            "--escrowmq.storage.retention.allow-short=true",
            "--escrowmq.archive.url=file:" + directory.resolve("bucket"),
            "--escrowmq.archive.max-wait=5s")) {
      underLoad(servers, ROUNDS, () -> strike(servers));
      assertThat(
              IntStream.range(0, ReplicatedServers.MEMBERS)
                  .mapToObj(it -> servers.server(it).get("/api/v1/cluster")))
          .anyMatch(Pattern.compile("archive-fetched-bytes-total\":[1-9]").asPredicate());
    }
  }

  private ReplicatedServers start(String... more) {
    Stream<String> checks =
        Stream.of(
            "--escrowmq.transactions.check-first=2s",
            "--escrowmq.transactions.check-interval=2s",
            "--escrowmq.transactions.check-max=100000");
    return ReplicatedServers.start(
        directory,
        ReplicatedServers.MEMBERS,
        Stream.concat(checks, Stream.of(more)).toArray(String[]::new));
  }

  private void underLoad(ReplicatedServers servers, int rounds, Callable<String> fault)
      throws Exception {
    System.out.printf("replica faults: %d rounds, seed %d%n", rounds, seed);
    servers.awaitWell();
    servers.createTopics();
    String nameServers = servers.nameServers();
    try (MixedLoad singles = new MixedLoad(nameServers, ledger, seed, SINGLE_PAUSE_MS);
        BurstLoad bursts = new BurstLoad(nameServers, ledger, BURST_PAUSE_MS);
        VisibleLog live = new VisibleLog(nameServers, "live")) {
      singles.start();
      bursts.start();
      CountDownLatch done = new CountDownLatch(1);
      Thread reader = Thread.ofPlatform().daemon().start(() -> verdict.readUntil(live, done));
      for (int round = 1; round <= rounds; round++) {
        long target = bursts.acknowledged() + 100 + random.nextInt(400);
        Awaitility.await("sends to be acknowledged")
            .atMost(Duration.ofMinutes(3))
            .pollInterval(Duration.ofMillis(7))
            .until(() -> bursts.acknowledged() > target);
        System.out.printf("round %d: %s; %s%n", round, fault.call(), ledger.summary());
      }
      done.countDown();
      reader.join();
      singles.stopSending();
      bursts.stopSending();
      verdict.settle(live);
      verdict.checkAgainstLedger(live);
      verdict.checkReread(nameServers, live);
      bursts.violations(live).forEach(verdict::add);
      System.out.printf(
          "replica faults: %s; %d batched; %d violations; seed %d%n",
          ledger.summary(), live.batched(), verdict.violations().size(), seed);
    }
    assertThat(verdict.violations()).isEmpty();
  }

  /** Injects a fault, waits until all members are healthy again, and returns a description. */
  private String strike(ReplicatedServers servers) throws IOException {
    int member = servers.serverOf(random.nextInt(ReplicatedServers.MEMBERS));
    ServerProcess server = servers.server(member);
    int fault = random.nextInt(10);
    if (fault < 5) {
      server.pause();
      servers.awaitServedWithout(member);
      server.resume();
    } else {
      server.kill();
      servers.awaitServedWithout(member);
      if (fault == 9) {
        ReplicatedServers.wipe(directory, member);
      }
      server.restart();
    }
    servers.awaitWell();
    return "member " + member + (fault < 5 ? " paused" : fault < 9 ? " killed" : " wiped");
  }
}
