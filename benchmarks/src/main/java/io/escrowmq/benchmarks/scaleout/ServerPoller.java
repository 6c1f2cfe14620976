package io.escrowmq.benchmarks.scaleout;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Predicate;

/** The one way in which the rig waits for its servers. */
final class ServerPoller {

  /** Long enough that the polls use a negligible part of a link budget. */
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Reads a value from the servers or the machine. */
  @FunctionalInterface
  interface Probe<T> {
    T read() throws IOException, InterruptedException;
  }

  private ServerPoller() {}

  /** Returns the first value that meets the condition, or after the timeout the last value. */
  static <T> T poll(Duration timeout, Probe<T> probe, Predicate<T> condition)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    T value = probe.read();
    while (!condition.test(value) && System.nanoTime() - deadline < 0) {
      Thread.sleep(INTERVAL);
      value = probe.read();
    }
    return value;
  }
}
