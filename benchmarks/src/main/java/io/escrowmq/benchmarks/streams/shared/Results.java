package io.escrowmq.benchmarks.streams.shared;

/** Receives the results that a consumer reads, in the order of each queue. Thread-safe. */
public interface Results {
  /** The window start that is passed for topologies without windows. */
  long NO_WINDOW = -1;

  void fee(byte[] json);

  void count(String card, long windowStartMs, long count);

  /** Reports a failure to send or read. */
  void failed(Throwable cause);
}
