package io.escrowmq.spi.protocol.sagas;

import java.util.List;

/**
 * A saga in a list. Times are milliseconds since the epoch.
 *
 * @param id 32 hexadecimal digits that follow from store, name and key
 * @param endedAtMs 0 while it is open
 * @param cause why it turned back; empty if it did not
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
   * One of its steps.
   *
   * @param name also that of its topic
   * @param stage from 0; steps with one number run side by side
   * @param failures of what it is asked at the moment
   */
  public record Step(String name, int stage, boolean pivot, StepState state, int failures) {}
}
