package io.escrowmq.device.topics.messages;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;

/**
 * The order and the time at which a device published a message, in a form that does not depend on
 * the wall clock.
 *
 * @param sequence increases with each message of a server; 0 if the message has no stamp
 * @param run see {@link DeviceRows.Uptime#run}; 0 unless the message has an expiry
 * @param uptimeMs the uptime of the store at which the expiry interval begins
 */
public record MessageStamp(long sequence, long run, long uptimeMs) {
  /**
   * The stamp of a message from another protocol or of one stored by a release that wrote no
   * stamps.
   */
  public static final MessageStamp NONE = new MessageStamp(0, 0, 0);

  void write(ByteWriter out) {
    if (sequence != 0) {
      out.int64(sequence);
      if (run != 0) {
        out.int64(run).int64(uptimeMs);
      }
    }
  }

  static MessageStamp read(ByteReader in) {
    long sequence = in.hasMore() ? in.int64() : 0;
    return in.hasMore()
        ? new MessageStamp(sequence, in.int64(), in.int64())
        : new MessageStamp(sequence, 0, 0);
  }

  /** Returns the stamp of a message whose expiry interval begins after a delivery delay. */
  MessageStamp delayedBy(long delayMs) {
    return new MessageStamp(sequence, run, uptimeMs + delayMs);
  }
}
