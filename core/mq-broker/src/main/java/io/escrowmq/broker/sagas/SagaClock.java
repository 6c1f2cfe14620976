package io.escrowmq.broker.sagas;

import io.escrowmq.saga.coordinator.SagaTime;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;

/**
 * The clock of the sagas' time limits and back-offs. Like the retention clock, this clock counts
 * the monotonic time during which a server has the store open, so a wrong wall clock cannot move
 * it. Its value is written with every batch of the engine, and the next server continues from that
 * value. Thread-safe.
 */
final class SagaClock {
  /**
   * The interval at which the clock is saved while sagas are open. A crash sets the clock back by
   * at most this time.
   */
  private static final long SAVE_INTERVAL_MS = Duration.ofMinutes(1).toMillis();

  private final TimeSource time;
  private final long createdSteadyMs;
  private boolean started;
  private long offsetMs;
  private long savedMs;
  private long storeMs;

  /** The wall time at which the store's last rewind became known; 0 if there was none. */
  volatile long rewoundAtMs;

  SagaClock(TimeSource time) {
    this.time = time;
    this.createdSteadyMs = time.steadyMs();
  }

  /**
   * Continues from the stored value, unless the clock is already running.
   *
   * @param storedMs 0 if the store has no value, in which case its timers use the wall clock
   */
  synchronized void start(long storedMs) {
    if (!started) {
      started = true;
      offsetMs = (storedMs == 0 ? time.nowMs() : storedMs) - time.steadyMs();
      savedMs = storedMs;
    }
  }

  /**
   * Returns the current value of this clock, by which saga timers run; 0 before the clock has
   * started.
   */
  synchronized long timerMs() {
    return started ? time.steadyMs() + offsetMs : 0;
  }

  synchronized SagaTime now() {
    return new SagaTime(time.nowMs(), timerMs(), storeMs);
  }

  /** Returns the value that this clock had when this broker started serving. */
  synchronized long servingSinceMs() {
    return createdSteadyMs + offsetMs;
  }

  /**
   * Called after a batch was written, with the clock value that the batch saved and the batch's
   * store time.
   */
  synchronized void written(long timerMs, long storeTimeMs) {
    savedMs = timerMs;
    storeMs = storeTimeMs;
  }

  synchronized boolean needsSaving() {
    return started && timerMs() - savedMs >= SAVE_INTERVAL_MS;
  }
}
