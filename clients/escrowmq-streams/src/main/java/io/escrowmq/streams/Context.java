package io.escrowmq.streams;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** What a {@link Processor} may do about its key; only during the call that got it. */
public interface Context<S, R> {
  /** A copy: a change counts only when it is set. Null if there is none. */
  @Nullable S state();

  /** At most 256 KiB when it is encoded; null deletes it. Timers stay. */
  void state(@Nullable S next);

  /** When the event happened, or the timer was due. */
  Instant time();

  /**
   * Has {@link Processor#timer} called once for this millisecond of event time, however often it is
   * asked for. A timer may only ask for a later one.
   */
  void wake(Instant due);

  void emit(R result);
}
