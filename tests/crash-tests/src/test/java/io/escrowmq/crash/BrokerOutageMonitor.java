package io.escrowmq.crash;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Polls three times a second which shards have a broker, and measures how long a shard had none.
 */
final class BrokerOutageMonitor implements AutoCloseable {

  private static final int PAUSE_MS = 300;

  private final MachineServers servers;
  private final CountDownLatch over = new CountDownLatch(1);
  private final long[] servedNanos = new long[Machines.COUNT];
  private long longestNanos;

  BrokerOutageMonitor(MachineServers servers) {
    this.servers = servers;
    begin();
    for (int machine : Machines.all()) {
      Thread _ = Thread.ofPlatform().daemon().name("gaps-" + machine).start(() -> look(machine));
    }
  }

  private void look(int machine) {
    try {
      while (!over.await(PAUSE_MS, TimeUnit.MILLISECONDS)) {
        servers.served(machine).forEach(this::served);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Records that the shard has a broker, because a server reported one or a client got a response.
   */
  synchronized void served(int shard) {
    long now = System.nanoTime();
    longestNanos = Math.max(longestNanos, now - servedNanos[shard]);
    servedNanos[shard] = now;
  }

  /** Starts a new measurement, and discards earlier gaps. */
  synchronized void begin() {
    long now = System.nanoTime();
    java.util.Arrays.fill(servedNanos, now);
    longestNanos = 0;
  }

  /** The longest time without a broker since {@link #begin}, of any shard. */
  synchronized long longestMs() {
    long now = System.nanoTime();
    long longest = longestNanos;
    for (long since : servedNanos) {
      longest = Math.max(longest, now - since);
    }
    return Duration.ofNanos(longest).toMillis();
  }

  @Override
  public void close() {
    over.countDown();
  }
}
