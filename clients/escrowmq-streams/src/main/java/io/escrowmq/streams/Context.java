package io.escrowmq.streams;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The operations that a {@link Processor} may perform on its current key. Valid only during the
 * call that received the context.
 */
public interface Context<S, R> {
  /**
   * Returns a copy of the key's state, or null if there is none. A change to the copy takes effect
   * only when it is set as the state.
   */
  @Nullable S state();

  /**
   * Sets the key's state, which may have at most 256 KiB when encoded. Null deletes the state but
   * keeps the key's timers.
   */
  void state(@Nullable S next);

  /** Returns the event time, or the timer's due time. */
  Instant time();

  /**
   * Schedules one call of {@link Processor#timer} for this millisecond of event time, however often
   * it is requested. A timer callback may only schedule a later timer.
   */
  default void scheduleTimer(Instant due) {
    wake(due);
  }

  /**
   * @deprecated Call {@link #scheduleTimer}, which delegates to this method by default.
   */
  @Deprecated
  void wake(Instant due);

  void emit(R result);
}
