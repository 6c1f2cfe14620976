package io.escrowmq.links.connector;

import io.escrowmq.tx.RandomBytesSource;

/**
 * Exponential backoff of up to one minute, with jitter so that many sites do not reconnect at the
 * same time. Not thread-safe.
 */
final class RetryBackoff {

  private static final long MIN_DELAY_MS = 250;
  private static final long MAX_DELAY_MS = 60_000;

  private final RandomBytesSource random = RandomBytesSource.system();
  private long limitMs = MIN_DELAY_MS;

  long nextDelayMs() {
    long delayMs = limitMs / 2 + limitMs * Byte.toUnsignedInt(random.bytes(1)[0]) / 512;
    limitMs = Math.min(MAX_DELAY_MS, limitMs * 3 / 2);
    return delayMs;
  }

  void reset() {
    limitMs = MIN_DELAY_MS;
  }
}
