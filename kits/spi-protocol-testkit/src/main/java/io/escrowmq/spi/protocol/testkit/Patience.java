package io.escrowmq.spi.protocol.testkit;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Waits for conditions that should hold almost immediately, with a timeout that allows for a busy machine.
 */
final class Patience {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private Patience() {}

  /**
   * Ignores uncaught exceptions of client threads, because those threads may belong to other tests.
   */
  static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .dontCatchUncaughtExceptions();
  }
}
