package io.escrowmq.stream.coordinator;

/**
 * How much state there is, or is added.
 *
 * @param bytes of keys and values
 */
public record StateSize(long rows, long bytes) {
  public static final StateSize NONE = new StateSize(0, 0);

  public StateSize plus(StateSize other) {
    return new StateSize(rows + other.rows, bytes + other.bytes);
  }
}
