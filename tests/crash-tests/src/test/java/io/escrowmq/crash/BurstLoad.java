package io.escrowmq.crash;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Sent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A light client that sends bursts of messages without waiting, so that they are stored as record
 * batches. The ledger gets the queue and the offset of each acknowledged message.
 */
final class BurstLoad implements Load {

  private static final int BURST = 40;

  /** Every tenth burst is large enough for the direct writes of replicas. */
  private static final String LARGE_PADDING = "0123456789".repeat(1_000);

  private final Ledger ledger;
  private final long pauseMs;
  private final EscrowClient client;
  private final CountDownLatch stop = new CountDownLatch(1);
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong failures = new AtomicLong();
  private final Thread sender = Thread.ofPlatform().daemon().name("bursts").unstarted(this::run);

  BurstLoad(String nameServers, Ledger ledger, long pauseMs) {
    this.ledger = ledger;
    this.pauseMs = pauseMs;
    this.client = EscrowClient.at(nameServers).timeout(Duration.ofSeconds(20)).start();
  }

  @Override
  public void start() {
    sender.start();
  }

  private void run() {
    try {
      for (long burst = 0; !stop.await(pauseMs, TimeUnit.MILLISECONDS); burst++) {
        send(burst);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void send(long burst) {
    String padding = burst % 10 == 9 ? LARGE_PADDING : "";
    List<CompletableFuture<Sent>> results = new ArrayList<>();
    for (int i = 0; i < BURST; i++) {
      String key = key(burst, i);
      ledger.attempted.put(key, true);
      results.add(
          client.sendAsync(Outgoing.to(MixedLoad.PLAIN, "body of " + key + padding).key(key)));
    }
    for (int i = 0; i < BURST; i++) {
      try {
        Sent sent = results.get(i).join();
        ledger.plainAcknowledged.put(
            key(burst, i),
            new Ledger.Address(sent.topic(), sent.broker(), sent.queue(), sent.offset()));
        acknowledged.incrementAndGet();
      } catch (CompletionException e) {
        if (!(e.getCause() instanceof ClientException)) {
          throw e;
        }
        failures.incrementAndGet(); // expected while no broker responds
      }
    }
  }

  private static String key(long burst, int number) {
    return "burst-" + burst + "-" + number;
  }

  long acknowledged() {
    return acknowledged.get();
  }

  @Override
  public long failures() {
    return failures.get();
  }

  @Override
  public void stopSending() throws InterruptedException {
    stop.countDown();
    sender.join();
  }

  /**
   * Reports a violation if no record batch was stored, because the campaign then tested nothing.
   */
  @Override
  public List<String> violations(VisibleLog live) {
    return live.batched() > 0 ? List.of() : List.of("no message was stored in a record batch");
  }

  @Override
  public void close() {
    stop.countDown();
    client.close();
  }
}
