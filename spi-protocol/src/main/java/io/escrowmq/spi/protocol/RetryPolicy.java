package io.escrowmq.spi.protocol;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;

/**
 * The backoff before the next attempt of a message that a consumer sent back without specifying a
 * delay (source of the rules: {@code groupRetryPolicy} of Apache RocketMQ 5.x).
 */
public sealed interface RetryPolicy {

  /** The default policy. */
  RetryPolicy LEVELS = new Levels();

  /**
   * Returns the delay before the next attempt in milliseconds, or empty if the broker's delay
   * levels apply.
   *
   * @param attempts the number of retries so far, 0 or more
   */
  OptionalLong delayMs(int attempts);

  /** Uses the broker's delay levels. */
  record Levels() implements RetryPolicy {
    @Override
    public OptionalLong delayMs(int attempts) {
      return OptionalLong.empty();
    }
  }

  /**
   * Exponential backoff.
   *
   * @param initialMs the delay before the second attempt, 1 or more
   * @param maxMs the maximum delay, at least the initial delay
   * @param multiplier the factor between consecutive delays, 1 or more
   */
  record Exponential(long initialMs, long maxMs, long multiplier) implements RetryPolicy {
    @Override
    public OptionalLong delayMs(int attempts) {
      long delayMs = initialMs;
      for (int i = 0; i < attempts && delayMs < maxMs && multiplier > 1; i++) {
        delayMs = delayMs > maxMs / multiplier ? maxMs : delayMs * multiplier;
      }
      return OptionalLong.of(Math.min(maxMs, delayMs));
    }
  }

  /**
   * An explicit list of delays. As in RocketMQ, the first retry uses the third entry. Beyond the
   * end of the list, the last entry applies.
   *
   * @param delaysMs at least one delay, each 0 or more
   */
  record Customized(List<Long> delaysMs) implements RetryPolicy {

    /** RocketMQ's retries begin at the third delay level. */
    private static final int FIRST = 2;

    /** Returns the policy whose first retry has the first of these delays. */
    public static Customized startingWith(List<Long> delaysMs) {
      List<Long> padded = new ArrayList<>(Collections.nCopies(FIRST, delaysMs.getFirst()));
      padded.addAll(delaysMs);
      return new Customized(padded);
    }

    public Customized {
      delaysMs = List.copyOf(delaysMs);
    }

    /** Returns the delays from that of the first retry on. */
    public List<Long> effectiveDelaysMs() {
      return delaysMs.subList(Math.min(FIRST, delaysMs.size() - 1), delaysMs.size());
    }

    @Override
    public OptionalLong delayMs(int attempts) {
      int last = delaysMs.size() - 1;
      return OptionalLong.of(delaysMs.get((int) Math.min(last, (long) FIRST + attempts)));
    }
  }
}
