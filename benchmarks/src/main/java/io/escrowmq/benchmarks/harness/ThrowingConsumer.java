package io.escrowmq.benchmarks.harness;

/** An action on one value that may throw any exception. */
@FunctionalInterface
public interface ThrowingConsumer<T> {
  void accept(T value) throws Exception;
}
