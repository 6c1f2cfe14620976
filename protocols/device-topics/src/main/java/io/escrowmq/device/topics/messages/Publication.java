package io.escrowmq.device.topics.messages;

import io.escrowmq.spi.protocol.DevicePaths;
import java.nio.ByteBuffer;

/**
 * A message of a device, or for one. Immutable, if nobody touches the payload.
 *
 * @param path see {@link DevicePaths}
 * @param payload remaining bytes
 * @param qos 0: at most once, 1: at least once, 2: exactly once
 * @param retain whether it is kept for subscribers that come later
 */
public record Publication(String path, ByteBuffer payload, int qos, boolean retain, Extras extras) {

  /** Roughly what it takes on the wire. */
  public int sizeBytes() {
    return path.length() + payload.remaining() + extras.sizeBytes();
  }
}
