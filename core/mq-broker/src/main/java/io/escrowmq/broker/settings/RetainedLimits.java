package io.escrowmq.broker.settings;

/**
 * The limits on the retained messages of devices.
 *
 * @param messages the maximum number of retained messages
 * @param memoryBytes the heap for the index of their paths
 * @param bodyBytes the maximum body size
 */
public record RetainedLimits(
    long messages,
    long messagesPerUser,
    long memoryBytes,
    long memoryBytesPerUser,
    long bodyBytes) {
  /**
   * The upper bound for {@code bodyBytes}. A message must fit into one batch twice: once for its
   * queue, and once as the retained message.
   */
  public static final int MAX_BODY_BYTES = 7 << 20;

  private static final long DEFAULT_MESSAGES = 1_000_000;

  public static final RetainedLimits DEFAULT =
      new RetainedLimits(
          DEFAULT_MESSAGES,
          DEFAULT_MESSAGES / 2,
          defaultMemoryBytes(),
          defaultMemoryBytes() / 2,
          MAX_BODY_BYTES);

  private static long defaultMemoryBytes() {
    return Runtime.getRuntime().maxMemory() / 8;
  }
}
