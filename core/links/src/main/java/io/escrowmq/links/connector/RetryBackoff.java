package io.escrowmq.links.connector;

import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.ByteBuffer;

/** Counts the consecutive failures of one connection, for its backoff. Not thread-safe. */
final class RetryBackoff {

  private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(250, 60_000);

  private final long seed = ByteBuffer.wrap(RandomBytesSource.system().bytes(Long.BYTES)).getLong();
  private int failures;

  long nextDelayMs() {
    return BACKOFF.delay(++failures, seed).toMillis();
  }

  void reset() {
    failures = 0;
  }
}
