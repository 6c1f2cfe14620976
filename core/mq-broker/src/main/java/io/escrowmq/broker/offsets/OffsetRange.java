package io.escrowmq.broker.offsets;

/** The offsets of a queue from {@code from} up to, but not including, {@code to}. */
public record OffsetRange(long from, long to) {

  public static OffsetRange of(long offset) {
    return new OffsetRange(offset, offset + 1);
  }
}
