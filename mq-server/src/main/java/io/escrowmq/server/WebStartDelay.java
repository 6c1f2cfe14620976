package io.escrowmq.server;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Delays the start of the web framework in favor of messaging. When all members of a replicated
 * store start at once, no client is served until they have elected their leaders. The web framework
 * takes a third of the CPU time of a start, so on machines with few processors it waits for the
 * elections.
 */
final class WebStartDelay {

  private static final int FEW_PROCESSORS = 2;
  private static final long POLL_INTERVAL_MS = 50;

  /**
   * Limits the wait to five seconds, because a member without a majority must still report its
   * health.
   */
  static final int MAX_POLLS = 100;

  private WebStartDelay() {}

  /** Waits for a limited time until every shard has a broker, on this server or another. */
  static void await(int processors, BooleanSupplier served) {
    await(
        processors,
        served,
        () -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_INTERVAL_MS)));
  }

  static void await(int processors, BooleanSupplier served, Runnable pause) {
    if (processors > FEW_PROCESSORS) {
      return;
    }
    for (int poll = 0; poll < MAX_POLLS && !served.getAsBoolean(); poll++) {
      pause.run();
    }
  }
}
