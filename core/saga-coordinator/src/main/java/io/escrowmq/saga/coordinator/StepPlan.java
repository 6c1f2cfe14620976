package io.escrowmq.saga.coordinator;

/**
 * The definition of a step in a saga's start message.
 *
 * @param stage the stage, from 0; steps of the same stage run in parallel
 * @param composed true if the start message has no command for the step; a service builds the
 *     command from earlier replies when the step begins
 * @param withinMs the time limit from the beginning of the step to its reply; ignored after the
 *     pivot
 */
public record StepPlan(String name, int stage, Place place, boolean composed, long withinMs) {
  /**
   * A step's position relative to the pivot, the step after whose success the saga can no longer be
   * compensated. In a saga without a pivot, all steps are before it. The names are stored, and must
   * not change.
   */
  public enum Place {
    BEFORE_PIVOT,
    PIVOT,
    AFTER_PIVOT
  }
}
