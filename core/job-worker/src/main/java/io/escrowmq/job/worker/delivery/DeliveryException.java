package io.escrowmq.job.worker.delivery;

import java.time.Duration;

/**
 * A failed delivery: either the destination rejected the message, and the script's {@code on-error}
 * option decides what happens, or the destination is unusable (an outage), and the delivery is
 * retried.
 */
final class DeliveryException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_CAUSE_LENGTH = 500;

  private final boolean rejection;
  private final Duration retryAfter;

  private DeliveryException(String cause, boolean rejection, Duration retryAfter) {
    super(
        cause
            .substring(0, Math.min(cause.length(), MAX_CAUSE_LENGTH))
            .replaceAll("[\\s\\p{Cc}]+", " "),
        null,
        false,
        false);
    this.rejection = rejection;
    this.retryAfter = retryAfter;
  }

  static DeliveryException rejected(String cause) {
    return new DeliveryException(cause, true, Duration.ZERO);
  }

  static DeliveryException outage(String cause) {
    return outage(cause, Duration.ZERO);
  }

  static DeliveryException outage(String cause, Duration retryAfter) {
    return new DeliveryException(cause, false, retryAfter);
  }

  boolean isRejection() {
    return rejection;
  }

  /** The pause that the destination has requested; not positive if there is none. */
  Duration retryAfter() {
    return retryAfter;
  }
}
