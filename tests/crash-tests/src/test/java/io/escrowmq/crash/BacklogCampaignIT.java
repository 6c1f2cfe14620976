package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Subscription;
import io.escrowmq.server.process.ServerProcess;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Stops the consumer of one topic for ten times the retention, under load, and kills the server in
 * between. The topic must stop at its quota and lose nothing, while another topic passes many times
 * that volume through a store of bounded size.
 */
@Tag("campaign")
final class BacklogCampaignIT {

  private static final long MIB = 1 << 20;
  private static final Duration RETENTION = Duration.ofSeconds(8);
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final long STORE_BYTES = 64 * MIB;
  private static final long QUOTA_BYTES = 16 * MIB;
  private static final long MIN_CLICK_BYTES = 640 * MIB;
  private static final long MAX_DISK_BYTES = 400 * MIB;
  private static final int BODY_BYTES = 8_192;
  private static final int CLICKS_PER_ROUND = 128;
  private static final int PAYMENTS_PER_ROUND = 8;

  @TempDir Path directory;

  private final Random random = new Random(1);
  private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
  private final Set<Integer> credited = ConcurrentHashMap.newKeySet();
  private final List<String> refusals = new ArrayList<>();
  private final AtomicLong receivedClicks = new AtomicLong();
  private int payments;
  private long sentClicks;

  @ParameterizedTest
  @ValueSource(strings = {"commitlog", "jdbc", "raft"})
  void aStoppedConsumerLosesNothingAndStopsOnlyItsTopic(String engine) throws Exception {
    try (RetentionServers servers = start(engine);
        EscrowClient client = EscrowClient.at(servers.nameServers()).start()) {
      servers.restart(kill(servers), true);
      for (String name : List.of("payments", "clicks")) {
        servers.leader().request("POST", "/api/v1/topics", "{\"name\":\"" + name + "\"}");
      }
      try (Subscription _ = credit(client)) {
        pay(client);
        await().atMost(TIMEOUT).until(() -> credited.containsAll(acknowledged));
      }

      long peakBytes;
      try (Subscription _ =
          client.listen(
              Listening.to("clicks", "reports").byQueue(), _ -> receivedClicks.incrementAndGet())) {
        peakBytes = load(servers, client);
        servers.restart(kill(servers), true);
        peakBytes = Math.max(peakBytes, load(servers, client));
      }
      assertThat(pay(client)).as("a payment after the restart").isFalse();
      assertThat(refusals).hasSize(2).allMatch(it -> it.contains("group credit-bank"));
      assertThat((long) acknowledged.size() * BODY_BYTES)
          .isBetween(QUOTA_BYTES * 9 / 10, QUOTA_BYTES * 3 / 2);
      assertThat(peakBytes).isLessThan(MAX_DISK_BYTES);
      assertThat(servers.leader().get("/api/v1/overview")).contains("BACKLOG_QUOTA");

      try (Subscription _ = credit(client)) {
        await().atMost(TIMEOUT).until(() -> credited.containsAll(acknowledged));
        await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(() -> pay(client));
        await().atMost(TIMEOUT).until(() -> credited.containsAll(acknowledged));
      }
      assertThat(credited).isEqualTo(acknowledged);
      assertThat(servers.leader().get("/api/v1/overview")).doesNotContain("MESSAGES_LOST");
      System.out.printf(
          "%s: %d payments credited, %d refused; %d MB of clicks; at most %d MB on disk%n",
          engine, credited.size(), refusals.size(), sentClicks * BODY_BYTES / MIB, peakBytes / MIB);
    }
  }

  private RetentionServers start(String engine) {
    return RetentionServers.start(
        engine,
        directory,
        STORE_BYTES,
        "--escrowmq.storage.retention.max-age=" + RETENTION.toSeconds() + "s",
        "--escrowmq.storage.retention.allow-short=true",
        "--escrowmq.storage.retention.max-backlog=" + 2 * QUOTA_BYTES + "B");
  }

  private static ServerProcess kill(RetentionServers servers) {
    ServerProcess leader = servers.leader();
    leader.kill();
    return leader;
  }

  /** Sends to both topics for at least five times the retention. Returns the largest disk use. */
  private long load(RetentionServers servers, EscrowClient client) throws Exception {
    long endNanos = System.nanoTime() + RETENTION.multipliedBy(5).toNanos();
    long endClicks = sentClicks + MIN_CLICK_BYTES / 2 / BODY_BYTES;
    long peakBytes = 0;
    for (int round = 0; System.nanoTime() < endNanos || sentClicks < endClicks; round++) {
      List<Outgoing> clicks = new ArrayList<>();
      while (clicks.size() < CLICKS_PER_ROUND) {
        clicks.add(Outgoing.to("clicks", body(0)));
      }
      client.sendEach(clicks).forEach(CompletableFuture::join);
      sentClicks += clicks.size();
      // The client repeats a refused send until its timeout.
      if (refusals.isEmpty()) {
        pay(client);
      }
      await().atMost(TIMEOUT).until(() -> receivedClicks.get() >= sentClicks);
      if (round % 16 == 0) {
        peakBytes = Math.max(peakBytes, servers.diskBytes());
      }
    }
    return peakBytes;
  }

  /** Returns whether the topic has accepted the payments. */
  private boolean pay(EscrowClient client) {
    try {
      for (int i = 0; i < PAYMENTS_PER_ROUND; i++) {
        client.send(Outgoing.to("payments", body(++payments)));
        acknowledged.add(payments);
      }
      return true;
    } catch (ClientException e) {
      refusals.add(e.getMessage());
      return false;
    }
  }

  private Subscription credit(EscrowClient client) {
    return client.listen(
        Listening.to("payments", "credit-bank").byQueue(),
        message -> credited.add(ByteBuffer.wrap(message.body()).getInt()));
  }

  /** Returns an incompressible body that starts with the number. */
  private byte[] body(int number) {
    byte[] body = new byte[BODY_BYTES];
    random.nextBytes(body);
    return ByteBuffer.wrap(body).putInt(number).array();
  }
}
