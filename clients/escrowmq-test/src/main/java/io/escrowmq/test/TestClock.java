package io.escrowmq.test;

import java.time.Duration;

/** The server's clock. */
public interface TestClock {

  /**
   * Advances the clock. Delayed messages, retries and check-backs that become due happen
   * immediately. Connected clients stay connected.
   */
  void advance(Duration time);
}
