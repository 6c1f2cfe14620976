package io.escrowmq.commandline.rest;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import tools.jackson.databind.JsonNode;

/** Polls a long-running operation of a server. */
public final class OperationPoller {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private OperationPoller() {}

  /**
   * Polls until the response satisfies the condition.
   *
   * @param begun the response to the request that started the operation
   * @return the last response, which may not satisfy the condition after five minutes
   */
  public static JsonNode until(
      Predicate<JsonNode> isDone, JsonNode begun, AdminApiClient api, String path) {
    return until(isDone, _ -> 0, begun, () -> api.get(path), TimeSource.system());
  }

  /** Polls likewise, with five more minutes whenever the remaining work reaches a new low. */
  public static JsonNode until(
      Predicate<JsonNode> isDone,
      ToIntFunction<JsonNode> remainingWork,
      JsonNode begun,
      Supplier<JsonNode> poll,
      TimeSource time) {
    long since = time.nanos();
    int lowest = remainingWork.applyAsInt(begun);
    JsonNode answer = begun;
    while (!isDone.test(answer) && time.nanos() - since < TIMEOUT.toNanos()) {
      time.sleep(POLL_INTERVAL);
      answer = poll.get();
      if (remainingWork.applyAsInt(answer) < lowest) {
        lowest = remainingWork.applyAsInt(answer);
        since = time.nanos();
      }
    }
    return answer;
  }
}
