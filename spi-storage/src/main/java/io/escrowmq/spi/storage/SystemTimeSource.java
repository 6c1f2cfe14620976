package io.escrowmq.spi.storage;

/** The system clocks. No other class may read them directly. */
enum SystemTimeSource implements TimeSource {
  INSTANCE;

  @Override
  public long nowMs() {
    return System.currentTimeMillis();
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }
}
