package io.escrowmq.broker.offsets;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.util.Optional;

/**
 * An ordering key that has failed, or has waiting messages, in one queue.
 *
 * @param offset the key's first recorded message, for which the others wait
 * @param failures the failed attempts of that message in this queue
 * @param waiting the number of later messages that the broker has recorded
 * @param retryAtMs for {@link Cause#FAILED} and {@link Cause#RETURNED}, the time of the redelivery
 * @param dead present for {@link Cause#DEAD}
 */
public record WaitingKey(
    long offset,
    Cause cause,
    int failures,
    long waiting,
    long retryAtMs,
    ConsumerFailure failure,
    Optional<KeyBacklog.DeadMessage> dead) {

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
