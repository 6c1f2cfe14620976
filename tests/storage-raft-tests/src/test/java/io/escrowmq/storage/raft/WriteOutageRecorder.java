package io.escrowmq.storage.raft;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** How long nothing was acknowledged, fault by fault. Thread-safe. */
final class WriteOutageRecorder {

  private final List<Long> longest = new ArrayList<>();
  private long lastNanos = System.nanoTime();
  private long gapNanos;

  /** Something was acknowledged. */
  synchronized void end() {
    long now = System.nanoTime();
    gapNanos = Math.max(gapNanos, now - lastNanos);
    lastNanos = now;
  }

  /** A fault begins: what was before does not count. */
  synchronized void begin() {
    lastNanos = System.nanoTime();
    gapNanos = 0;
  }

  /** The longest one since {@link #begin}, in milliseconds. */
  synchronized long note() {
    long ms = Duration.ofNanos(gapNanos).toMillis();
    longest.add(ms);
    return ms;
  }

  /** All of them, with the load of the machine, without which they say nothing. */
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
