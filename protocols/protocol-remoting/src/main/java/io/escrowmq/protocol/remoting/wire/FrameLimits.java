package io.escrowmq.protocol.remoting.wire;

import java.time.Duration;

/**
 * The limits that are checked before memory is reserved for the lengths that a peer declares.
 *
 * @param maxFrameBytes the maximum value of a frame's first word (the length of what follows that
 *     word); 16 MiB by default, as in Apache RocketMQ's clients and servers
 * @param maxHeaderBytes the maximum header size; 256 KiB holds the 32 KiB of properties that the
 *     protocol allows even if JSON escapes every byte
 * @param maxExtFields the maximum number of entries in the header's field map
 * @param maxJsonBodyBytes the maximum size of a JSON body (heartbeats, lock requests)
 * @param frameTimeout how long a partially received frame may take to complete
 */
public record FrameLimits(
    int maxFrameBytes,
    int maxHeaderBytes,
    int maxExtFields,
    int maxJsonBodyBytes,
    Duration frameTimeout) {

  /** The default limits. */
  public static final FrameLimits DEFAULT =
      new FrameLimits(16 * 1024 * 1024, 256 * 1024, 256, 1024 * 1024, Duration.ofSeconds(30));

  public FrameLimits {
    if (maxFrameBytes < 1024
        || maxHeaderBytes < 256
        || maxExtFields < 32
        || maxJsonBodyBytes < 256) {
      throw new IllegalArgumentException(
          ("frame limits are too small to carry any request: maxFrameBytes=%s"
                  + " maxHeaderBytes=%s maxExtFields=%s maxJsonBodyBytes=%s")
              .formatted(maxFrameBytes, maxHeaderBytes, maxExtFields, maxJsonBodyBytes));
    }
  }
}
