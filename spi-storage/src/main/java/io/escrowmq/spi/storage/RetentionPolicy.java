package io.escrowmq.spi.storage;

import java.time.Duration;

/**
 * The rule for deleting visible messages: those older than {@code maxAge}, and the oldest ones
 * while the store is larger than {@code maxBytes}. Live holds are never deleted.
 *
 * @param maxAge the age, by store time, after which a message may be deleted
 * @param maxBytes the size limit for message data; {@link Long#MAX_VALUE} for no limit
 */
public record RetentionPolicy(Duration maxAge, long maxBytes) {

  /** Three days and no size limit, as RocketMQ users expect. */
  public static final RetentionPolicy DEFAULT =
      new RetentionPolicy(Duration.ofDays(3), Long.MAX_VALUE);

  /** Returns whether {@code maxBytes} is a limit. */
  public boolean hasSizeLimit() {
    return maxBytes != Long.MAX_VALUE;
  }
}
