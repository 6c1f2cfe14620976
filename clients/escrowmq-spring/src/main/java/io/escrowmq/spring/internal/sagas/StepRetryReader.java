package io.escrowmq.spring.internal.sagas;

import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepRetryPolicy;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.CallDurations;
import io.escrowmq.spring.internal.client.CallRate;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;

/**
 * Reads the retry policy and the rate of a step from its annotation.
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
                    .map(CallDurations::parse)
                    .toArray(Duration[]::new));
      }
      String timeout = resolved(annotation.attemptTimeout());
      if (!timeout.isEmpty()) {
        policy = policy.attemptTimeout(CallDurations.parse(timeout));
      }
      for (Class<? extends Throwable> type : annotation.refuseOn()) {
        policy = policy.refuseOn(type);
      }
      for (Class<? extends Throwable> type : annotation.pauseOn()) {
        policy = policy.pauseOn(type);
      }
      return policy;
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "@SagaStep of " + method + " has an invalid retry policy: " + e.getMessage(),
          "Write it like this: attempts = 5, backOff = \"1s, 30s, 5m\", attemptTimeout = \"10s\".");
    }
  }

  /** Returns the step with the annotation's rate, if it has one. */
  <C, A> Step<C, A> withRate(Step<C, A> step, SagaStep annotation) {
    try {
      String text = resolved(annotation.rate());
      if (text.isEmpty()) {
        return step;
      }
      CallRate rate = CallRate.parse(text);
      return step.rate(rate.calls(), rate.per());
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "@SagaStep of " + method + " is invalid: " + e.getMessage(),
          "Write it like 5/s, 100/m or 1000/h.");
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

  private String resolved(String text) {
    return Objects.requireNonNullElse(beans.resolveEmbeddedValue(text), "").strip();
  }
}
