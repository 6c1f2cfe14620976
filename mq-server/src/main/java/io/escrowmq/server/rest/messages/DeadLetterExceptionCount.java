package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Dead letters whose consumers failed with the same class of exception.
 *
 * @param exceptionClass absent for the dead letters whose consumers reported none
 * @param exceptionMessage the exception's message in the newest of these dead letters
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record DeadLetterExceptionCount(
    @Nullable String exceptionClass,
    @Nullable String exceptionMessage,
    long messages,
    Instant newestAt) {

  static DeadLetterExceptionCount of(ConsumerFailure failure, long atMs) {
    return new DeadLetterExceptionCount(
        failure.exceptionClass().isEmpty() ? null : failure.exceptionClass(),
        failure.exceptionMessage().isEmpty() ? null : failure.exceptionMessage(),
        1,
        Instant.ofEpochMilli(atMs));
  }

  /** Adds up the counts of each class, and returns the most frequent class first. */
  static List<DeadLetterExceptionCount> sum(Stream<DeadLetterExceptionCount> counts) {
    Map<String, DeadLetterExceptionCount> byClass = new TreeMap<>();
    counts.forEach(it ->
        byClass.merge(Objects.toString(it.exceptionClass, ""), it, DeadLetterExceptionCount::plus));
    return byClass.values().stream()
        .sorted(Comparator.comparingLong(DeadLetterExceptionCount::messages).reversed())
        .toList();
  }

  private DeadLetterExceptionCount plus(DeadLetterExceptionCount other) {
    DeadLetterExceptionCount newest = other.newestAt.isAfter(newestAt) ? other : this;
    return new DeadLetterExceptionCount(
        exceptionClass, newest.exceptionMessage, messages + other.messages, newest.newestAt);
  }
}
