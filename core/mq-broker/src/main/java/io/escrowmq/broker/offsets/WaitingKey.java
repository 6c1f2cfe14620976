package io.escrowmq.broker.offsets;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.util.Optional;

/**
 * An ordering key that has failed, or has waiting messages, in one queue.
 *
 * @param key the key's {@linkplain KeyHashes hash}
 * @param offset the key's first recorded message, for which the others wait
 * @param failures the failed attempts of that message in this queue
 * @param waiting the number of later messages that the broker has recorded
 * @param leasedAtMs for {@link Cause#RUNNING}, the start of the lease
 * @param retryAtMs for {@link Cause#FAILED} and {@link Cause#RETURNED}, the time of the redelivery
 * @param dead present for {@link Cause#DEAD}
 */
public record WaitingKey(
    long key,
    long offset,
    Cause cause,
    int failures,
    long waiting,
    long leasedAtMs,
    long retryAtMs,
    ConsumerFailure failure,
    Optional<KeyBacklog.DeadMessage> dead) {

  /** A message that has run for this long blocks the messages that wait for it. */
  public static final long BLOCKED_AFTER_MS = 30_000;

  /** The default limit of attempts. Only a consumer with a higher limit, or none, gets further. */
  private static final int MAX_ORDINARY_FAILURES = 17;

  /** Whether messages wait for something other than an ordinary call or retry. */
  public boolean isBlocked(long wallClockMs) {
    return waiting > 0
        && (cause == Cause.DEAD || failures >= MAX_ORDINARY_FAILURES || runsLong(wallClockMs));
  }

  boolean runsLong(long wallClockMs) {
    return cause == Cause.RUNNING && wallClockMs - leasedAtMs > BLOCKED_AFTER_MS;
  }

  public boolean awaitsRetry() {
    return cause == Cause.FAILED || cause == Cause.RETURNED;
  }

  /** The state of a key's first message. */
  public enum Cause {
    RUNNING,
    FAILED,
    RETURNED,
    DEAD,
    /** The message waits for its key's messages from before a resize, in another queue. */
    RESIZE,
    /** The message waits only for a consumer. */
    READY
  }
}
