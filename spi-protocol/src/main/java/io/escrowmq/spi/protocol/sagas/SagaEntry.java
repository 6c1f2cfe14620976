package io.escrowmq.spi.protocol.sagas;

import java.util.List;

/**
 * The summary of a saga. Times are in milliseconds since the epoch.
 *
 * @param id 32 hexadecimal digits derived from the store's identity, the saga's name and the key
 * @param endedAtMs 0 while the saga is open
 * @param cause the reason why the saga began to undo its steps; empty if it did not
 */
public record SagaEntry(
    String id,
    String saga,
    String key,
    SagaStatus status,
    long startedAtMs,
    long endedAtMs,
    String cause,
    List<Step> steps) {
  /**
   * One step of the saga.
   *
   * @param name the step name, which is also its topic
   * @param stage starts at 0; steps of the same stage run in parallel
   * @param failures the number of failures of the step's current request
   * @param pending true if the step's service has reported that it is still working, and will reply
   *     later
   */
  public record Step(
      String name, int stage, boolean pivot, StepState state, int failures, boolean pending) {
    /** Creates a step that is not pending. */
    public Step(String name, int stage, boolean pivot, StepState state, int failures) {
      this(name, stage, pivot, state, failures, false);
    }
  }
}
