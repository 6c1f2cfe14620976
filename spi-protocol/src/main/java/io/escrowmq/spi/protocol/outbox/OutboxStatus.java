package io.escrowmq.spi.protocol.outbox;

import io.escrowmq.spi.storage.Internal;
import java.time.Duration;

/**
 * A broker's view of one relay.
 *
 * @param reportedAtMs the time of the last report, or else of the first claim, in milliseconds
 *     since the epoch
 * @param silent whether the broker has served for {@link #SILENCE_TIMEOUT} without a report
 * @param keeping as of the last report that this broker has received since its start
 */
@Internal
public record OutboxStatus(
    OutboxLease lease, OutboxReport report, long reportedAtMs, boolean silent, Keeping keeping) {

  /** The time without a report after which a relay is silent. */
  public static final Duration SILENCE_TIMEOUT = Duration.ofMinutes(1);

  /**
   * Whether a relay keeps its sent batches.
   *
   * @param timeMs the time for which the relay keeps them; 0 if it keeps none
   * @param stopped whether an earlier holder of the lease has kept batches, and this one keeps none
   *     although no operator has turned keeping off
   */
  public record Keeping(long timeMs, boolean stopped) {
    public static final Keeping NONE = new Keeping(0, false);
  }
}
