package io.escrowmq.spi.protocol.testkit;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Waits for conditions that should hold almost immediately, with a timeout that allows for a busy
 * machine.
 */
final class KitAwaitility {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private KitAwaitility() {}

  /**
   * Returns an Awaitility condition with the timeout of the kit. Uncaught exceptions of other
   * threads do not fail the wait, because those threads may belong to other tests.
   */
  static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .dontCatchUncaughtExceptions();
  }
}
