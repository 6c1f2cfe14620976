package io.escrowmq.tx;

/**
 * A backward step of the wall clock. Times that were scheduled before the step are too far in the
 * future, and must be moved earlier by the same amount.
 *
 * @param backMs the size of the step, in milliseconds
 * @param fromMs the start time of this process, according to the clock before the step
 * @param atMs the clock's time immediately after the step
 */
public record ClockStep(long backMs, long fromMs, long atMs) {

  /**
   * Returns the amount by which a scheduled time must be moved earlier.
   *
   * @param plannedAtMs the clock's reading at the moment of scheduling, in milliseconds since the
   *     epoch
   * @param nowMs the clock's current time
   * @return the amount in milliseconds; 0 if the time was scheduled after the step, or by another
   *     process whose clock may have been correct
   */
  public long earlierMs(long plannedAtMs, long nowMs) {
    if (plannedAtMs > nowMs) {
      return Math.max(backMs, plannedAtMs - nowMs);
    }
    return plannedAtMs >= fromMs && plannedAtMs < atMs ? backMs : 0;
  }
}
