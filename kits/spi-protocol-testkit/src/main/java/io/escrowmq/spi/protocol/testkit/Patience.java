package io.escrowmq.spi.protocol.testkit;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** How long the kit waits for what should happen at once, on a machine that does other things. */
final class Patience {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private Patience() {}

  /** Threads of clients may end as they like: they belong to other tests too. */
  static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .dontCatchUncaughtExceptions();
  }
}
