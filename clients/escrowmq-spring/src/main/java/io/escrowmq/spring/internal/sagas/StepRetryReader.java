package io.escrowmq.spring.internal.sagas;

import io.escrowmq.saga.StepRetryPolicy;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.SetupException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.format.datetime.standard.DurationFormatterUtils;

/**
 * Reads the retry policy of a step from its annotation.
 *
 * @param beans resolves placeholders
 * @param method the method that has the annotation
 */
record StepRetryReader(ConfigurableBeanFactory beans, Method method) {

  /** Returns the policy. Throws {@link SetupException} if an attribute is invalid. */
  StepRetryPolicy read(SagaStep annotation) {
    try {
      StepRetryPolicy policy = withAttempts(annotation);
      String backOff = resolved(annotation.backOff());
      if (!backOff.isEmpty()) {
        policy =
            policy.backOff(
                Arrays.stream(backOff.split(",", -1))
                    .map(StepRetryReader::duration)
                    .toArray(Duration[]::new));
      }
      String timeout = resolved(annotation.attemptTimeout());
      if (!timeout.isEmpty()) {
        policy = policy.attemptTimeout(duration(timeout));
      }
      for (Class<? extends Throwable> type : annotation.refuseOn()) {
        policy = policy.refuseOn(type);
      }
      return policy;
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "@SagaStep of " + method + " has an invalid retry policy: " + e.getMessage(),
          "Write it like this: attempts = 5, backOff = \"1s, 30s, 5m\", attemptTimeout = \"10s\".");
    }
  }

  private StepRetryPolicy withAttempts(SagaStep annotation) {
    boolean hasNumber = annotation.attempts() != SagaStep.UNLIMITED_ATTEMPTS;
    if (hasNumber && !annotation.attemptsString().isEmpty()) {
      throw new IllegalArgumentException("attempts and attemptsString are both set");
    }
    String text = resolved(annotation.attemptsString());
    int attempts = text.isEmpty() ? annotation.attempts() : Integer.parseInt(text);
    return attempts == SagaStep.UNLIMITED_ATTEMPTS
        ? StepRetryPolicy.DEFAULT
        : StepRetryPolicy.DEFAULT.attempts(attempts);
  }

  /**
   * Parses a duration, and rejects a number without a unit. Spring would read that number as
   * milliseconds, although the author may have meant seconds.
   */
  private static Duration duration(String text) {
    if (text.strip().matches("[0-9]*")) {
      throw new IllegalArgumentException("'" + text.strip() + "' has no unit");
    }
    return DurationFormatterUtils.detectAndParse(text.strip());
  }

  private String resolved(String text) {
    return Objects.requireNonNullElse(beans.resolveEmbeddedValue(text), "").strip();
  }
}
