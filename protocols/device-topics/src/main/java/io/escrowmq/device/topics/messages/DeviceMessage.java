package io.escrowmq.device.topics.messages;

import io.escrowmq.spi.protocol.DevicePaths;
import java.nio.ByteBuffer;

/**
 * A message from or to a device. Immutable, provided that the payload is not modified.
 *
 * @param path see {@link DevicePaths}
 * @param payload the remaining bytes of the buffer
 * @param qos 0: at most once, 1: at least once, 2: exactly once
 * @param retain whether the message is retained for later subscribers
 */
public record DeviceMessage(
    String path, ByteBuffer payload, int qos, boolean retain, PublishProperties publishProperties) {

  /** Returns the approximate size on the wire. */
  public int sizeBytes() {
    return path.length() + payload.remaining() + publishProperties.sizeBytes();
  }
}
