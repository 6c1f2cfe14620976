package io.escrowmq.crash;

import static io.escrowmq.crash.RetentionLoad.ACCOUNTS;
import static io.escrowmq.crash.RetentionLoad.CLICKS;
import static io.escrowmq.crash.RetentionLoad.PAYMENTS;
import static io.escrowmq.crash.RetentionLoad.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends many times a store's size limit, while the store also has a topic with a long retention and
 * a compacted topic. Kills the server while it moves messages into blocks or compacts them. Both
 * topics must stay complete, and the final disk use may be 1.5 times the live data. Only the bodies
 * of readable messages that are not superseded count as live.
 */
@Tag("campaign")
final class RetentionCampaignIT {

  private static final long MIB = 1 << 20;
  private static final String ENGINE = System.getProperty("escrowmq.engine", "commitlog");
  private static final int KILLS = Integer.getInteger("escrowmq.rounds", 100);
  private static final int KEYS = Integer.getInteger("escrowmq.keys", 1_000_000);
  private static final long VOLUME_BYTES = Long.getLong("escrowmq.volume-mb", 20_480) * MIB;
  private static final long MAX_BYTES = Long.getLong("escrowmq.kept-mb", 1024) * MIB;
  private static final long PAYMENTS_BYTES = MAX_BYTES / 10;
  private static final int KILLS_PER_MEASUREMENT = 20;
  private static final double MAX_RATIO = 1.5;

  /**
   * The kills leave a backlog of compaction, which ends after the last send. Blocks are written
   * through the log, so they are on disk twice until further sends have replaced the log.
   */
  private static final double MAX_RATIO_AFTER_BACKLOG = 1.7;

  @TempDir Path directory;

  private final long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  private final Random random = new Random(seed);
  private final PhaseKiller inMove =
      new PhaseKiller(
          "moving messages of queue", "moved messages of queue", Duration.ofMillis(30), random);
  private final PhaseKiller inCompaction =
      new PhaseKiller(
          "compacting the blocks of queue",
          "compacted the blocks of queue",
          Duration.ofMillis(300),
          random);
  private RetentionServers servers;
  private RetentionLoad load;
  private long peakBytes;

  @Test
  void keptTopicsStayWholeAndTheDiskStaysSmall() throws Exception {
    System.out.printf("%s in %s, seed %d%n", ENGINE, directory, seed);
    try (RetentionServers started = RetentionServers.start(ENGINE, directory, MAX_BYTES);
        RetentionLoad connected = new RetentionLoad(started.nameServers(), KEYS)) {
      servers = started;
      load = connected;
      create(CLICKS, 4, "\"maxAge\":\"48h\"");
      create(PAYMENTS, 2, "\"maxAge\":\"365d\"");
      create(ACCOUNTS, 8, "\"compact\":true,\"compactionLag\":\"0s\"");
      for (int round = 1; round <= KILLS; round++) {
        sendAndKill(round);
        if (isMeasured(round)) {
          awaitCompaction();
          measure("after " + round + " kills", MAX_RATIO_AFTER_BACKLOG);
        }
      }
      // Replaces the whole log, so that the other two topics are left only in blocks.
      load.sendClicks(MAX_BYTES + MAX_BYTES / 8);
      measure("at the end", MAX_RATIO);
      assertThat(offsetsOf(PAYMENTS)).isEqualTo(load.sentPayments());
      verifyCompactedSize();
      load.verifyPayments();
      load.verifyTable();
    }
    assertThat(inMove.hits())
        .as("kills within a move")
        .isGreaterThanOrEqualTo(Math.ceilDiv(KILLS, 10));
    assertThat(inCompaction.hits())
        .as("kills within a compaction")
        .isGreaterThanOrEqualTo(Math.ceilDiv(KILLS, 10));
  }

  private void sendAndKill(int round) throws Exception {
    ServerProcess leader = servers.leader();
    CompletableFuture<Void> sending =
        CompletableFuture.runAsync(
            () -> {
              load.sendUpdatesUpTo(round, KILLS);
              load.sendPaymentsUpTo(PAYMENTS_BYTES * round / KILLS);
              load.sendClicks(VOLUME_BYTES / KILLS);
            },
            Thread::startVirtualThread);
    CompletableFuture<Void> idle =
        sending.whenCompleteAsync(
            (_, _) -> {},
            CompletableFuture.delayedExecutor(aimsAtCompaction(round) ? 5 : 1, TimeUnit.SECONDS));
    (aimsAtCompaction(round) ? inCompaction : inMove).kill(leader, idle::isDone);
    long diskBytes = servers.diskBytes();
    peakBytes = Math.max(peakBytes, diskBytes);
    System.out.printf(
        "kill %d: %d MB on disk; %d kills in moves, %d in compactions%n",
        round, diskBytes / MIB, inMove.hits(), inCompaction.hits());
    servers.restart(leader, isMeasured(round) || aimsAtCompaction(round + 1));
    sending.join();
  }

  private static boolean aimsAtCompaction(int round) {
    return round % 3 == 0;
  }

  private static boolean isMeasured(int round) {
    return round % KILLS_PER_MEASUREMENT == 0 || round == KILLS;
  }

  private void awaitCompaction() {
    poll("compaction")
        .untilAsserted(() ->
            assertThat(blockMessages())
                .isBetween(
                    load.sentKeys(), load.sentPayments() + (long) (MAX_RATIO * load.sentKeys())));
  }

  private void measure(String moment, double maxRatio) {
    poll("the disk use " + moment)
        .untilAsserted(() -> {
          long clickBytes = offsetsOf(CLICKS) * RetentionLoad.CLICK_BYTES;
          assertThat(clickBytes).isLessThanOrEqualTo(MAX_BYTES + MAX_BYTES / 4);
          long liveBytes = clickBytes + paymentBytes() + accountBytes();
          long diskBytes = servers.diskBytes();
          double ratio = (double) diskBytes / liveBytes;
          System.out.printf(
              "%s: %d MB on disk, %d MB live, ratio %.2f; at most %d MB at a kill%n",
              moment, diskBytes / MIB, liveBytes / MIB, ratio, peakBytes / MIB);
          assertThat(ratio).isLessThanOrEqualTo(maxRatio);
        });
  }

  private void verifyCompactedSize() {
    poll("the compacted topic to shrink")
        .untilAsserted(() -> {
          long messages = blockMessages() - load.sentPayments();
          System.out.printf("compacted topic: %d messages for %d keys%n", messages, KEYS);
          assertThat(messages).isBetween((long) KEYS, (long) (MAX_RATIO * KEYS));
        });
    // With few keys, the other contents of the views would decide the result.
    if (ENGINE.equals("commitlog") && accountBytes() >= paymentBytes()) {
      poll("the space of the removed messages")
          .untilAsserted(() -> {
            // An upper bound: the views also have all indexes, and the headers of the payments.
            long bytes = metric("escrowmq_storage_views_file_bytes") - paymentBytes();
            System.out.printf(
                "compacted topic: at most %d MB on disk, %d MB live%n",
                bytes / MIB, accountBytes() / MIB);
            assertThat((double) bytes / accountBytes()).isLessThanOrEqualTo(MAX_RATIO);
          });
    }
  }

  private long paymentBytes() {
    return load.sentPayments() * RetentionLoad.PAYMENT_BYTES;
  }

  private long accountBytes() {
    return load.sentKeys() * RetentionLoad.ACCOUNT_BYTES;
  }

  private void create(String topic, int queues, String retention) {
    String name = "\"name\":\"" + topic + "\"";
    assertThat(
            servers
                .leader()
                .request(
                    "POST",
                    "/api/v1/topics",
                    "{%s,\"queues\":%d,\"retention\":{%s}}".formatted(name, queues, retention)))
        .contains(name);
  }

  private long offsetsOf(String topic) {
    return number("/api/v1/topics/" + topic, "\"messages\":(\\d+),\"queues\"");
  }

  private long blockMessages() {
    return metric("escrowmq_broker_block_messages");
  }

  private long metric(String name) {
    return number("/actuator/prometheus", "(?m)^" + name + "(?:\\{.*})? (\\S+)");
  }

  private long number(String path, String pattern) {
    String response = servers.leader().get(path);
    Matcher found = Pattern.compile(pattern).matcher(response);
    assertThat(found.find()).as("%s in %s", pattern, response).isTrue();
    return (long) Double.parseDouble(found.group(1));
  }

  private static ConditionFactory poll(String description) {
    return await(description).atMost(TIMEOUT).pollInterval(Duration.ofSeconds(3));
  }
}
