package io.escrowmq.benchmarks.harness;

/** An action that may throw any exception. */
@FunctionalInterface
public interface ThrowingRunnable {
  void run() throws Exception;
}
