package io.escrowmq.benchmarks.streams.shared;

/** Hears what a consumer reads, in the order of each queue. Thread-safe. */
public interface Results {
  /** Stands for the start of the window where there are no windows. */
  long NO_WINDOW = -1;

  void fee(byte[] json);

  void count(String card, long windowStartMs, long count);

  /** Something could not be sent or read. */
  void failed(Throwable cause);
}
