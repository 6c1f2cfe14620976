package io.escrowmq.light.internal.receiving;

import io.escrowmq.light.internal.LeaseReceipt;
import org.jspecify.annotations.Nullable;

/** A lease that a {@link ProgressReporter} renews. Holds no message. */
public final class MessageLease {

  final long offset;
  final String key;

  /** Whether the message's call runs alone, so that an expiry costs attempts. */
  boolean alone;

  long renewAtNanos;
  volatile long expiryNanos;

  /** Whether the broker has reported that the reader does not hold the lease. */
  volatile boolean lost;

  /** Whether the broker has refused the last renewal. */
  volatile boolean taken;

  /** For POP, the time at which the message was stored, because an offset can be reused. */
  long storeMs;

  /** Whether another delivery has taken the offset, so that this one reports nothing. */
  boolean replaced;

  /** For POP, the receipt of the latest delivery. */
  @Nullable LeaseReceipt receipt;

  MessageLease(long offset, String key) {
    this.offset = offset;
    this.key = key;
  }

  public boolean isValid(long nowNanos) {
    return !lost && expiryNanos - nowNanos > 0;
  }
}
