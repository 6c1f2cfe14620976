package io.escrowmq.saga.coordinator;

/**
 * The time of a transition, in milliseconds, on each of the clocks that sagas use.
 *
 * @param wallMs the wall clock, for the times that operators see
 * @param timerMs the clock of time limits and back-offs, which a change of the wall clock does not
 *     move
 * @param storeMs a lower bound for the store's time, from which the retention of an ended saga
 *     counts
 */
public record SagaTime(long wallMs, long timerMs, long storeMs) {
  /** Returns a time on which all clocks agree. */
  public static SagaTime at(long nowMs) {
    return new SagaTime(nowMs, nowMs, nowMs);
  }
}
