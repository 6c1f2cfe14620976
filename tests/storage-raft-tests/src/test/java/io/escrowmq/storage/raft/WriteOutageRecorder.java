package io.escrowmq.storage.raft;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures, for each fault, how long no write was acknowledged. Thread-safe. */
final class WriteOutageRecorder {

  private final List<Long> longest = new ArrayList<>();
  private long lastNanos = System.nanoTime();
  private long gapNanos;

  /** Records an acknowledgement, which ends the current outage. */
  synchronized void end() {
    long now = System.nanoTime();
    gapNanos = Math.max(gapNanos, now - lastNanos);
    lastNanos = now;
  }

  /** Starts a new measurement at the beginning of a fault. */
  synchronized void begin() {
    lastNanos = System.nanoTime();
    gapNanos = 0;
  }

  /** Records and returns the longest outage since {@link #begin}, in milliseconds. */
  synchronized long note() {
    long ms = Duration.ofNanos(gapNanos).toMillis();
    longest.add(ms);
    return ms;
  }

  /** Lists all outages, with the machine's load, which is needed to interpret them. */
  @Override
  public synchronized String toString() {
    List<Long> sorted = longest.stream().sorted().toList();
    return "silence of %d faults: median %d ms, p99 %d ms, longest %d ms; load %.0f"
        .formatted(
            sorted.size(),
            sorted.get(sorted.size() / 2),
            sorted.get((int) Math.ceil(sorted.size() * 0.99) - 1),
            sorted.getLast(),
            ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
  }
}
