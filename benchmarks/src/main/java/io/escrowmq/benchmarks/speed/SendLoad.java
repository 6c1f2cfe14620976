package io.escrowmq.benchmarks.speed;

import java.io.IOException;
import java.time.Duration;

/** A closed-loop load: sends to one topic as fast as the server acknowledges. */
interface SendLoad extends AutoCloseable {

  /**
   * Sends at least one message, stops after {@code length} or {@code maxMessages}, whichever comes
   * first, and waits for all responses.
   *
   * @return the number of acknowledged messages
   */
  long run(Duration length, long maxMessages) throws Exception;

  @Override
  void close() throws IOException;
}
