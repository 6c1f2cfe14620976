package io.escrowmq.spi.storage;

/**
 * The offset range of a queue: {@code min} (inclusive) to {@code max} (exclusive).
 *
 * @param min the first readable offset
 * @param max the offset that the next message will get
 */
public record QueueBounds(long min, long max) {

  /** Bounds of a queue that never had a message. */
  public static final QueueBounds EMPTY = new QueueBounds(0, 0);

  /** Number of readable messages. */
  public long size() {
    return max - min;
  }

  /** Returns the number of readable messages from an offset on, excluding deleted messages. */
  public long sizeFrom(long offset) {
    return Math.max(0, max - Math.max(offset, min));
  }
}
