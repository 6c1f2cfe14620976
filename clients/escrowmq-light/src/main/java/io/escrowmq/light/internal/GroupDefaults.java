package io.escrowmq.light.internal;

import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * The settings of a consumer group that the client must apply itself.
 *
 * @param attempts the maximum number of attempts
 * @param backoffs the retry backoffs, of which the last repeats; empty if the group has none
 */
public record GroupDefaults(boolean ordered, OptionalInt attempts, List<Duration> backoffs) {
  /** Reads a heartbeat's response. Apache RocketMQ and earlier releases send no settings. */
  public static GroupDefaults of(InboundFrame response) {
    return new GroupDefaults(
        response.field("groupOrdered").equals("true"),
        numbers(response.field("groupAttempts"))
            .mapToInt(Long::intValue)
            .filter(it -> it > 0)
            .findFirst(),
        numbers(response.field("groupRetryDelaysMs")).map(Duration::ofMillis).toList());
  }

  /** Returns the backoff that the broker applies after this attempt, counted from 1. */
  public Duration backoffAfter(int attempt) {
    List<Duration> all = backoffs.isEmpty() ? DelayLevels.defaultBackoffs() : backoffs;
    return all.get(Math.clamp(attempt, 1, all.size()) - 1);
  }

  private static Stream<Long> numbers(String text) {
    return Stream.of(text.split(",", -1))
        .filter(it -> it.matches("[0-9]{1,12}"))
        .map(Long::valueOf);
  }
}
