package io.escrowmq.spi.storage;

/**
 * The limits of one read.
 *
 * @param maxMessages at least 1
 * @param maxBytes the size limit, which only the first message may exceed
 */
public record ReadLimits(int maxMessages, int maxBytes) {

  public ReadLimits {
    if (maxMessages < 1 || maxBytes < 1) {
      throw new IllegalArgumentException(
          "limits must be positive: " + maxMessages + ", " + maxBytes);
    }
  }
}
