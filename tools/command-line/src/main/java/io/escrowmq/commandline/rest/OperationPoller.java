package io.escrowmq.commandline.rest;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/** Polls a long-running operation of a server. */
public final class OperationPoller {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();

  private OperationPoller() {}

  /**
   * Polls until the response satisfies the condition.
   *
   * @param begun the response to the request that started the operation
   * @return the last response, which may not satisfy the condition after five minutes
   */
  public static JsonNode until(
      Predicate<JsonNode> isDone, JsonNode begun, AdminApiClient api, String path) {
    TimeSource time = TimeSource.system();
    long since = time.nanos();
    JsonNode answer = begun;
    while (!isDone.test(answer) && time.nanos() - since < TIMEOUT.toNanos()) {
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
      answer = api.get(path);
    }
    return answer;
  }
}
