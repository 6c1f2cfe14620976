package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Dead letters whose consumers failed with the same class of exception and the same text, apart
 * from ids and long numbers.
 *
 * @param exceptionClass absent for the dead letters whose consumers reported none
 * @param exceptionMessage the exception's message in the newest of these dead letters
 * @param pattern the message, with {@code *} for each id or long number; empty without a message
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record DeadLetterExceptionCount(
    @Nullable String exceptionClass,
    @Nullable String exceptionMessage,
    String pattern,
    long messages,
    Instant newestAt) {

  private static final Pattern WORD = Pattern.compile("\\w[\\w-]*+");
  private static final int MAX_CODE_LENGTH = 3;

  static DeadLetterExceptionCount of(ConsumerFailure failure, long atMs) {
    return new DeadLetterExceptionCount(
        failure.exceptionClass().isEmpty() ? null : failure.exceptionClass(),
        failure.exceptionMessage().isEmpty() ? null : failure.exceptionMessage(),
        WORD.matcher(failure.exceptionMessage()).replaceAll(it -> isId(it.group()) ? "*" : "$0"),
        1,
        Instant.ofEpochMilli(atMs));
  }

  /** A short number is usually a status code, which distinguishes errors. */
  private static boolean isId(String word) {
    return word.length() > MAX_CODE_LENGTH && word.chars().anyMatch(Character::isDigit);
  }

  /** Adds up the counts of each class and pattern, and returns the most frequent first. */
  static List<DeadLetterExceptionCount> sum(Stream<DeadLetterExceptionCount> counts) {
    Map<String, DeadLetterExceptionCount> sums = new TreeMap<>();
    counts.forEach(it ->
        sums.merge(
            Objects.toString(it.exceptionClass, "") + "\n" + it.pattern,
            it,
            DeadLetterExceptionCount::plus));
    return sums.values().stream()
        .sorted(Comparator.comparingLong(DeadLetterExceptionCount::messages).reversed())
        .toList();
  }

  private DeadLetterExceptionCount plus(DeadLetterExceptionCount other) {
    DeadLetterExceptionCount newest = other.newestAt.isAfter(newestAt) ? other : this;
    return new DeadLetterExceptionCount(
        exceptionClass,
        newest.exceptionMessage,
        pattern,
        messages + other.messages,
        newest.newestAt);
  }
}
