package io.escrowmq.device.topics.messages;

/**
 * A stored message as devices get it.
 *
 * @param publisher stands for the session that sent it; 0 if none did
 * @param sinceMs from when its expiry counts, milliseconds since the epoch
 */
public record Published(Publication publication, long publisher, long sinceMs) {

  /** Whether it is not worth delivering any more. */
  public boolean isExpired(long nowMs) {
    long seconds = publication.extras().expirySeconds();
    // Nothing arrives in no time: a message with 0 has the second in which it was sent.
    return seconds != Extras.FOR_EVER && nowMs - sinceMs >= Math.max(1, seconds) * 1000;
  }

  /** What is left of its expiry, or {@link Extras#FOR_EVER}. */
  public long secondsLeft(long nowMs) {
    long seconds = publication.extras().expirySeconds();
    return seconds == Extras.FOR_EVER
        ? seconds
        : Math.clamp(seconds - (nowMs - sinceMs) / 1000, 0, seconds);
  }
}
