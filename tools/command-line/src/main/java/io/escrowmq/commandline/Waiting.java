package io.escrowmq.commandline;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/** Patience with what a server has begun. */
final class Waiting {

  private static final Duration PATIENCE = Duration.ofMinutes(5);
  private static final long PAUSE_NANOS = Duration.ofMillis(500).toNanos();

  private Waiting() {}

  /**
   * Asks until the answer is as wanted.
   *
   * @param begun the answer to the request that began it
   * @return the last answer, which may be another one after five minutes
   */
  static JsonNode until(
      Predicate<JsonNode> wanted, JsonNode begun, Connection connection, String path) {
    TimeSource time = TimeSource.system();
    long since = time.nanos();
    JsonNode answer = begun;
    while (!wanted.test(answer) && time.nanos() - since < PATIENCE.toNanos()) {
      LockSupport.parkNanos(PAUSE_NANOS);
      answer = connection.get(path);
    }
    return answer;
  }
}
