package io.escrowmq.crash;

import static io.escrowmq.crash.ArchivedLedger.TIMEOUT;
import static io.escrowmq.crash.ArchivedLedger.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.crash.FaultyS3Proxy.Fault;
import io.escrowmq.server.process.SeaweedFsProcess;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each round makes the bucket fail, and then kills or pauses the leader during an upload, while a
 * producer sends and a consumer replays the archive. Unknown objects are deleted in between. No
 * message may be missing, changed or stored twice.
 */
@Tag("campaign")
@Timeout(value = 3, unit = TimeUnit.HOURS)
final class ArchiveCampaignIT {
  private static final String ENGINE = System.getProperty("escrowmq.engine", "raft");
  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 200);
  private static final List<Fault> FAULTS =
      List.of(Fault.HANG, Fault.STATUS_503, Fault.CHANGED_UPLOAD, Fault.CHANGED_DOWNLOAD);
  private static final int KILL_PERCENT = Integer.getInteger("escrowmq.kill-percent", 33);
  private static final long LOCAL_BYTES = 4 << 20;
  private static final Duration REPLAY_PACE = Duration.ofMillis(5);

  /** Longer than a leader election, and longer than a read waits for the bucket. */
  private static final int MAX_FAULT_MS = 3000;

  @TempDir Path directory;

  private final long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  private final Random random = new Random(seed);
  private final long deadlineNanos =
      System.nanoTime() + TimeUnit.MINUTES.toNanos(Long.getLong("escrowmq.minutes", 150));
  private volatile boolean finished;

  @Test
  void faultsOfServersAndBucketLeaveNoGapAndNoDuplicate() throws Exception {
    System.out.printf("%s in %s, seed %d%n", ENGINE, directory, seed);
    try (SeaweedFsProcess bucket = ArchivedLedger.startBucket(directory);
        FaultyS3Proxy proxy = new FaultyS3Proxy(bucket.port());
        RetentionServers servers =
            RetentionServers.start(ENGINE, directory, LOCAL_BYTES, settings(bucket, proxy));
        ArchivedLedger ledger = new ArchivedLedger(servers.nameServers(), servers.leader())) {
      ledger.send((int) (3 * LOCAL_BYTES / ArchivedLedger.BODY_BYTES));
      CompletableFuture<Void> sending =
          CompletableFuture.runAsync(() -> sendSteadily(ledger), Thread::startVirtualThread);
      runRounds(servers, proxy, ledger);
      finished = true;
      sending.join();
      await("the last upload")
          .atMost(TIMEOUT)
          .untilAsserted(
              () -> assertThat(ArchivedLedger.pendingMessages(servers.leader())).isZero());
      String verified =
          ServerCommand.run(
              ServerProcess.jar(),
              "archive",
              "verify",
              "--delete-unknown",
              "--server",
              servers.leader().http());
      System.out.println(verified);
      assertThat(verified).contains("damaged or missing: 0");
      ledger.verify();
      assertThat(
              ArchivedLedger.field(
                  servers.leader().get("/api/v1/archive/topics?search=" + TOPIC), "messages"))
          .isEqualTo(ledger.sent());
      assertThat(servers.leader().get("/actuator/prometheus"))
          .containsPattern("(?m)^escrowmq_storage_archive_fetched_bytes_total\\S* [1-9]");
    }
  }

  private void runRounds(RetentionServers servers, FaultyS3Proxy proxy, ArchivedLedger ledger)
      throws InterruptedException {
    int round = 0;
    while (continuesAfter(round)) {
      try (ArchivedLedger.Replay replay = ledger.replay(REPLAY_PACE)) {
        long end = ledger.sent();
        while (replay.received.get() < end && continuesAfter(round)) {
          Fault fault = FAULTS.get(random.nextInt(FAULTS.size()));
          long before = proxy.injected();
          proxy.set(fault);
          await("a faulty transfer").atMost(TIMEOUT).until(() -> proxy.injected() > before);
          Thread.sleep(random.nextInt(fault == Fault.HANG ? MAX_FAULT_MS : MAX_FAULT_MS / 4));
          proxy.set(Fault.NONE);
          String action = disturbLeader(servers, proxy);
          replay.assertNoGap();
          System.out.printf(
              "round %d: %s, %s; %d faulty transfers, replay at %d of %d%n",
              ++round, fault, action, proxy.injected(), replay.received.get(), ledger.sent());
          if (round % 10 == 0) {
            System.out.println(
                servers
                    .leader()
                    .request("DELETE", "/api/v1/archive/topics/" + TOPIC + "/unknown-objects", ""));
          }
        }
      }
    }
  }

  private boolean continuesAfter(int round) {
    return round < ROUNDS && System.nanoTime() - deadlineNanos < 0;
  }

  private String disturbLeader(RetentionServers servers, FaultyS3Proxy proxy)
      throws InterruptedException {
    ServerProcess leader = servers.leader();
    assertThat(proxy.awaitUpload(TIMEOUT)).as("uploads resume").isTrue();
    Thread.sleep(random.nextInt(40));
    if (random.nextInt(100) < KILL_PERCENT) {
      leader.kill();
      servers.restart(leader, true);
      return "kill";
    }
    leader.pause();
    Thread.sleep(MAX_FAULT_MS);
    leader.resume();
    return "pause";
  }

  private void sendSteadily(ArchivedLedger ledger) {
    while (!finished) {
      ledger.send(16);
      LockSupport.parkNanos(Duration.ofMillis(250).toNanos());
    }
  }

  private static String[] settings(SeaweedFsProcess bucket, FaultyS3Proxy proxy) {
    List<String> settings = new ArrayList<>(bucket.archiveSettings(proxy.address()));
    Stream.of("object-size=64KB", "max-wait=1s", "cache-size=4MB", "timeout=2s")
        .forEach(it -> settings.add("--escrowmq.archive." + it));
    if (List.of("commitlog", "raft").contains(ENGINE)) {
      settings.add("--escrowmq.storage." + ENGINE + ".segment-bytes=1MB");
    }
    return settings.toArray(String[]::new);
  }
}
