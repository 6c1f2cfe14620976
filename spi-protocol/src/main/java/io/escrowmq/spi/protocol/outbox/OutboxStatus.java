package io.escrowmq.spi.protocol.outbox;

import io.escrowmq.spi.storage.Internal;
import java.time.Duration;

/**
 * A broker's view of one relay.
 *
 * @param reportedAtMs the time of the last report, or else of the first claim, in milliseconds
 *     since the epoch
 * @param silent whether the broker has served for {@link #SILENCE_TIMEOUT} without a report
 */
@Internal
public record OutboxStatus(
    OutboxLease lease, OutboxReport report, long reportedAtMs, boolean silent) {

  /** The time without a report after which a relay is silent. */
  public static final Duration SILENCE_TIMEOUT = Duration.ofMinutes(1);
}
