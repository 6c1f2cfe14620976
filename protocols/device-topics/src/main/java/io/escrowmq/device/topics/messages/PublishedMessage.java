package io.escrowmq.device.topics.messages;

/**
 * A stored message in the form in which devices receive it.
 *
 * @param publisher identifies the session that sent the message; 0 if no session did
 * @param sinceMs the start of the expiry interval, in milliseconds since the epoch
 */
public record PublishedMessage(DeviceMessage deviceMessage, long publisher, long sinceMs) {

  /** Returns whether the message has expired. */
  public boolean isExpired(long nowMs) {
    long seconds = deviceMessage.publishProperties().expirySeconds();
    // Delivery always takes some time, so an expiry of 0 is treated as one second.
    return seconds != PublishProperties.NO_EXPIRY && nowMs - sinceMs >= Math.max(1, seconds) * 1000;
  }

  /** Returns the remaining expiry, or {@link PublishProperties#NO_EXPIRY}. */
  public long secondsLeft(long nowMs) {
    long seconds = deviceMessage.publishProperties().expirySeconds();
    return seconds == PublishProperties.NO_EXPIRY
        ? seconds
        : Math.clamp(seconds - (nowMs - sinceMs) / 1000, 0, seconds);
  }
}
