package io.escrowmq.streams;

import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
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

  /** Returns the step's watermark, which is far in the past before the first event. */
  default Instant watermark() {
    throw new UnsupportedOperationException(
        getClass().getName() + " does not implement watermark()");
  }

  /** Returns the server's time at which the event's message was stored, or the timer became due. */
  default Instant arrivalTime() {
    throw new UnsupportedOperationException(
        getClass().getName() + " does not implement arrivalTime()");
  }

  /**
   * Schedules a call of {@link Processor#timer} at the event time {@code due}. Several requests for
   * the same key and millisecond cause only one call. A timer callback may only schedule a later
   * timer.
   */
  void scheduleTimer(Instant due);

  void emit(R result);

  /** Cancels the key's timer for the millisecond of {@code due}, if there is one. */
  default void cancelTimer(Instant due) {
    throw new UnsupportedOperationException(
        getClass().getName() + " does not implement cancelTimer()");
  }

  /** Returns the key's sorted state, which is independent of {@link #state()}. */
  default <E> SortedState<E> sortedState(Format<E> values) {
    throw new UnsupportedOperationException(
        getClass().getName() + " does not implement sortedState()");
  }

  /**
   * The values of one key, sorted by a position such as a time. Each value is a row of at most 256
   * KiB, so a change writes only that value. One event or timer may change at most 1,900 rows.
   * Valid only during the call that received the context.
   */
  interface SortedState<E> {
    /** Returns a copy of the value at a position, or null if there is none. */
    @Nullable E get(long position);

    /** Sets the value at a position. Null deletes the value. */
    void put(long position, @Nullable E value);

    /** Returns copies of the values between two positions, inclusive, in order. */
    List<E> values(long from, long to);

    /** Returns the highest occupied position at or below the given position. */
    OptionalLong floor(long position);

    /** Returns the lowest occupied position at or above the given position. */
    OptionalLong ceiling(long position);
  }
}
