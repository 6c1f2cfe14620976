package io.escrowmq.device.topics.messages;

/**
 * A stored message in the form in which devices receive it.
 * @param publisher identifies the session that sent the message; 0 if no session did
 * @param sinceMs the start of the expiry interval, in milliseconds since the epoch
 */
public record Published(Publication publication, long publisher, long sinceMs) {

  /**
   * Returns whether the message has expired.
   */
  public boolean isExpired(long nowMs) {
    long seconds = publication.extras().expirySeconds();
    // Delivery always takes some time, so an expiry of 0 is treated as one second.
    return seconds != Extras.FOR_EVER && nowMs - sinceMs >= Math.max(1, seconds) * 1000;
  }

  /**
   * Returns the remaining expiry, or {@link Extras#FOR_EVER}.
   */
  public long secondsLeft(long nowMs) {
    long seconds = publication.extras().expirySeconds();
    return seconds == Extras.FOR_EVER
        ? seconds
        : Math.clamp(seconds - (nowMs - sinceMs) / 1000, 0, seconds);
  }
}
