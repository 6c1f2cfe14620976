package io.escrowmq.saga.coordinator;

/**
 * What the start of a saga says of a step.
 *
 * @param stage from 0; steps with one number run side by side
 * @param composed true if its command is made when its turn comes
 * @param withinMs from then until its answer; does not count after the pivot
 */
public record StepPlan(String name, int stage, Place place, boolean composed, long withinMs) {
  /** Where a step is. In a saga without a pivot all are before it. The names are stored. */
  public enum Place {
    BEFORE_PIVOT,
    PIVOT,
    AFTER_PIVOT
  }
}
