package io.escrowmq.device.topics.messages;

import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Gives each device message a sequence number and a start time, and decides when the message
 * expires. The age of a message is measured in server uptime, so a wrong wall clock neither expires
 * a message nor keeps it alive. Thread-safe; methods may block until {@link #start} has returned.
 */
public final class MessageClock {
  /**
   * Downtime counts towards the age of a message only if the wall clock reports at most this much
   * of it. A longer gap may come from a wrong clock.
   */
  private static final long MAX_UNOBSERVED_MS = Duration.ofMinutes(10).toMillis();

  /**
   * The first sequence number is the start time shifted left by this many bits. That reserves a
   * million numbers per millisecond, so that the numbers also increase across restarts.
   */
  private static final int SEQUENCE_BITS_PER_MS = 20;

  private final TimeSource time;
  private final DeviceRows rows;
  private final AtomicLong sequence;
  private volatile DeviceRows.@Nullable Uptime uptime;

  /** Creates the clock without reading the store. */
  public MessageClock(TimeSource time, DeviceRows rows) {
    this.time = time;
    this.rows = rows;
    // The sequence starts after the store's time, which never goes backwards, so that the sequence
    // numbers keep increasing if the wall clock is set back.
    long startMs = Math.max(time.nowMs(), rows.reachedMs() + 1);
    this.sequence = new AtomicLong(startMs << SEQUENCE_BITS_PER_MS);
  }

  /**
   * Reads from the store how long servers have run on it, so that later calls need not block.
   * Blocks.
   */
  public void start() {
    var _ = uptime();
  }

  private DeviceRows.Uptime uptime() {
    DeviceRows.Uptime known = uptime;
    if (known == null) {
      known = rows.uptime();
      uptime = known;
    }
    return known;
  }

  /**
   * Returns the stamp of a message that is published now. Never blocks for a message without
   * expiry.
   */
  public MessageStamp stamp(DeviceMessage message) {
    return message.publishProperties().expirySeconds() == PublishProperties.NO_EXPIRY
        ? new MessageStamp(sequence.incrementAndGet(), 0, 0)
        : new MessageStamp(
            sequence.incrementAndGet(), uptime().run(), uptime().offsetMs() + time.steadyMs());
  }

  /** Returns whether the message has expired. */
  public boolean isExpired(PublishedMessage message) {
    return remainingMs(message) <= 0;
  }

  /** Returns the time until the message expires; {@link Long#MAX_VALUE} if it has no expiry. */
  public long remainingMs(PublishedMessage message) {
    long seconds = message.deviceMessage().publishProperties().expirySeconds();
    // Delivery always takes some time, so an expiry of 0 is treated as one second.
    return seconds == PublishProperties.NO_EXPIRY
        ? Long.MAX_VALUE
        : Math.max(1, seconds) * 1000 - ageMs(message);
  }

  /** Returns the seconds until the message expires, or {@link PublishProperties#NO_EXPIRY}. */
  public long secondsLeft(PublishedMessage message) {
    long seconds = message.deviceMessage().publishProperties().expirySeconds();
    return seconds == PublishProperties.NO_EXPIRY
        ? seconds
        : Math.clamp(seconds - ageMs(message) / 1000, 0, seconds);
  }

  private long ageMs(PublishedMessage message) {
    MessageStamp stamp = message.stamp();
    long wallMs = time.nowMs() - message.sinceMs();
    if (stamp.run() == 0) {
      return wallMs;
    }
    long observedMs = uptime().offsetMs() + time.steadyMs() - stamp.uptimeMs();
    boolean restarted = stamp.run() != uptime().run();
    return restarted && wallMs - observedMs <= MAX_UNOBSERVED_MS
        ? Math.max(wallMs, observedMs)
        : observedMs;
  }
}
