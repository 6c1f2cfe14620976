package io.escrowmq.test;

import java.time.Duration;

/** The server's clock. */
public interface TestClock {

  /**
   * Lets time pass at once: delayed messages, retries and questions about open transactions that
   * become due by it happen immediately. Connected clients stay so.
   */
  void advance(Duration time);
}
