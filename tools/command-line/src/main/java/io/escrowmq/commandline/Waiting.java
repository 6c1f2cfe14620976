package io.escrowmq.commandline;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/**
 * Polls a long-running operation of a server.
 */
final class Waiting {

  private static final Duration PATIENCE = Duration.ofMinutes(5);
  private static final long PAUSE_NANOS = Duration.ofMillis(500).toNanos();

  private Waiting() {}

  /**
   * Polls until the response satisfies the condition.
   * @param begun the response to the request that started the operation
   * @return the last response, which may not satisfy the condition after five minutes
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
