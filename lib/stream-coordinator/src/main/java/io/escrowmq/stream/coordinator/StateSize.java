package io.escrowmq.stream.coordinator;

/**
 * The size of state, or of a change in state.
 *
 * @param bytes the size of the keys and values
 */
public record StateSize(long rows, long bytes) {
  public static final StateSize NONE = new StateSize(0, 0);

  public StateSize plus(StateSize other) {
    return new StateSize(rows + other.rows, bytes + other.bytes);
  }
}
