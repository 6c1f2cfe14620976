package io.escrowmq.server.rest;

import java.time.DateTimeException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Parses times in requests: ISO-8601, or milliseconds since the epoch. */
public final class TimeParameters {

  private TimeParameters() {}

  /**
   * Returns the time in milliseconds since the epoch. The name of the parameter is used in the
   * error message.
   */
  public static long ms(String name, @Nullable String text, long defaultMs) {
    if (text == null || text.isBlank()) {
      return defaultMs;
    }
    try {
      return text.chars().allMatch(it -> it >= '0' && it <= '9')
          ? Long.parseLong(text)
          : Instant.parse(text).toEpochMilli();
    } catch (NumberFormatException | DateTimeException | ArithmeticException e) {
      throw ApiException.invalid(
          "'" + name + "' is not a time: " + text,
          "Use ISO-8601, for example 2026-11-23T08:30:00Z, or milliseconds since the epoch.");
    }
  }
}
