package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.ReplicatedPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills the primary database under load, and promotes its synchronous standby. The
 * server knows both addresses, and is not restarted.
 */
@Tag("campaign")
final class PromotionIT {

  private static final int PROMOTIONS = Integer.getInteger("escrowmq.promotions", 20);
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  private final Ledger ledger = new Ledger();
  private final DeliveryChecker verdict = new DeliveryChecker(ledger);
  private final CountDownLatch never = new CountDownLatch(1);

  @TempDir private Path directory;

  @Test
  void whatWasAcknowledgedIsOnThePromotedStandby() throws Exception {
    Optional<Path> programs = ReplicatedPostgres.programs();
    if (programs.isEmpty()) {
      System.out.println("left out: PromotionIT needs Debian's package postgresql");
    }
    Assumptions.assumeTrue(programs.isPresent(), "needs PostgreSQL's own programs");
    long seed = Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
    System.out.printf("promotions: %d, seed %d%n", PROMOTIONS, seed);
    try (ReplicatedPostgres database = new ReplicatedPostgres(programs.get(), true);
        ServerProcess server =
            ServerProcess.start(
                directory,
                "--escrowmq.storage.type=jdbc",
                "--escrowmq.storage.jdbc.url=" + database.url(),
                "--escrowmq.transactions.check-first=2s",
                "--escrowmq.transactions.check-interval=2s",
                "--escrowmq.transactions.check-max=100000");
        MixedLoad load = new MixedLoad(server.nameServer(), ledger, seed)) {
      load.createTopics();
      load.start();
      VisibleLog live = promote(database, server, new Random(seed));
      load.stopSending();
      verdict.settle(live);
      verdict.checkAgainstLedger(live);
      verdict.checkReread(server.nameServer(), live);
      live.close();
      System.out.printf(
          "promotions: %s; failed: %d sends, %d reads; %d messages visible%n",
          ledger.summary(), load.failures(), verdict.failedReads(), live.copies().size());
    }
    assertThat(verdict.violations()).as("seed %d", seed).isEmpty();
  }

  private VisibleLog promote(ReplicatedPostgres database, ServerProcess server, Random random)
      throws Exception {
    VisibleLog live = new VisibleLog(server.nameServer(), "live");
    CountDownLatch done = new CountDownLatch(1);
    Thread reader = new Thread(() -> verdict.readUntil(live, done), "live-reader");
    reader.start();
    for (int promotion = 1; promotion <= PROMOTIONS; promotion++) {
      // Not a wait for a condition: the pause makes the failover happen at a random time.
      never.await(500 + random.nextInt(2000), TimeUnit.MILLISECONDS);
      long began = System.nanoTime();
      database.losePrimary();
      long promotedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
      awaitSends();
      long silentMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
      System.out.printf(
          "promotion %d: done after %d ms, messages accepted after %d ms%n",
          promotion, promotedMs, silentMs);
      database.addStandby();
      awaitSends();
    }
    done.countDown();
    reader.join();
    return live;
  }

  /** Waits until a message that was sent after this call is acknowledged. */
  private void awaitSends() {
    int before = ledger.plainAcknowledged.size();
    Awaitility.await("an acknowledged message")
        .atMost(AWAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> ledger.plainAcknowledged.size() > before + 2);
  }
}
