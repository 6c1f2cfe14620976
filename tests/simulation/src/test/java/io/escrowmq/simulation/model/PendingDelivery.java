package io.escrowmq.simulation.model;

import java.util.OptionalLong;

/**
 * A message that a group has not finished with.
 *
 * @param required false if the broker may omit the delivery
 * @param copiedAtMs the time at which a retry entered its retry queue
 * @param attemptsAtCopy the number of deliveries before that time
 * @param attempts the number of deliveries so far
 * @param availableAtMs the end of the lease or of the retry's delay
 */
public record PendingDelivery(
    StoredMessage message,
    Kind kind,
    boolean required,
    long copiedAtMs,
    int attemptsAtCopy,
    int attempts,
    long availableAtMs) {

  /** The reasons for a delivery. */
  public enum Kind {
    ORIGINAL,
    /** The retry of a pulling consumer, or a forced resend. */
    RETRY,
    /** A resent dead letter, which a newer value of its key supersedes. */
    RESEND
  }

  static PendingDelivery first(StoredMessage message, boolean required) {
    return new PendingDelivery(message, Kind.ORIGINAL, required, 0, 0, 0, 0);
  }

  /** Whether this is a retry or a resent dead letter, which has left its queue's order. */
  public boolean retry() {
    return kind != Kind.ORIGINAL;
  }

  PendingDelivery leased(int deliveries, long untilMs) {
    return new PendingDelivery(
        message, kind, required || !retry(), copiedAtMs, attemptsAtCopy, deliveries, untilMs);
  }

  PendingDelivery retriedAt(long atMs) {
    return new PendingDelivery(
        message, retry() ? kind : Kind.RETRY, true, atMs, attempts, attempts, atMs);
  }

  PendingDelivery optional() {
    return new PendingDelivery(
        message, kind, false, copiedAtMs, attemptsAtCopy, attempts, availableAtMs);
  }

  OptionalLong offset() {
    return retry() ? OptionalLong.empty() : OptionalLong.of(message.offset());
  }

  boolean isRedeliveryOf(PendingDelivery earlier) {
    return message.equals(earlier.message)
        && kind == earlier.kind
        && copiedAtMs == earlier.copiedAtMs
        && attempts > earlier.attempts;
  }

  boolean sharesQueueWith(PendingDelivery other) {
    return retry() == other.retry() && (retry() || message.queue() == other.message.queue());
  }

  @Override
  public String toString() {
    return (retry() ? "the retry of " : "") + message;
  }
}
