package io.escrowmq.spring.internal.client;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.DelayLevels;
import io.escrowmq.light.internal.PropertyCodec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The retry policy for messages on which a listener fails.
 *
 * @param maxAttempts the maximum number of deliveries, including the first; {@link #UNLIMITED} for
 *     no limit
 * @param backOffs the delays between deliveries, of which the last applies to all later ones; empty
 *     for the defaults
 * @param notRetried the exception types that are not retried
 * @param ofDeadLetters true for an {@code EscrowDeadLetters} method, whose messages' delivery count
 *     includes the attempts of the original listener
 */
public record ListenerRetryPolicy(
    int maxAttempts,
    List<Duration> backOffs,
    List<Class<? extends Throwable>> notRetried,
    boolean ofDeadLetters) {

  public static final int UNLIMITED = Integer.MAX_VALUE;

  /** The minimum delay before a message is redelivered. */
  public static final Duration MIN_BACK_OFF = Duration.ofSeconds(1);

  /**
   * The property that lists the attempts after which the server stored a retry copy, as
   * space-separated {@code number:time} entries.
   */
  private static final String HISTORY = "EMQ_FAILED_ATTEMPTS";

  public ListenerRetryPolicy(
      int maxAttempts, List<Duration> backOffs, List<Class<? extends Throwable>> notRetried) {
    this(maxAttempts, backOffs, notRetried, false);
  }

  /**
   * Returns the policy of an {@code EscrowDeadLetters} method. The default delays are set
   * explicitly, because the server would choose a delay from the message's total number of
   * attempts, which includes those of the original listener.
   */
  public static ListenerRetryPolicy forDeadLetters(int maxAttempts) {
    return new ListenerRetryPolicy(maxAttempts, DelayLevels.defaultBackoffs(), List.of(), true);
  }

  /**
   * Returns the attempt limit for the light client. For a dead-letter listener this is unlimited,
   * because the client's count includes the attempts of the original listener; {@link
   * ListenerInvoker} enforces {@code maxAttempts} instead.
   */
  public int limit() {
    return ofDeadLetters ? UNLIMITED : maxAttempts;
  }

  /** Returns the number of this listener's attempt for a delivery, starting at 1. */
  public int number(Received message) {
    int stored = Wire.stored(message).earlierAttempts();
    return message.attempt() - (ofDeadLetters ? stored - failuresAsDeadLetter(message, stored) : 0);
  }

  /**
   * Returns the number of failed attempts since the message became a dead letter. The property
   * {@link #HISTORY} lists all failed attempts except the one that made the message a dead letter,
   * so the consecutive numbers after that gap belong to the dead-letter listener. If the server
   * keeps no history, all attempts count, so that the retries end.
   */
  private static int failuresAsDeadLetter(Received deadLetter, int all) {
    if (!deadLetter.topic().equals(deadLetter.property(PropertyCodec.RETRY_TOPIC).orElse(""))) {
      return 0;
    }
    String history = " " + deadLetter.property(HISTORY).orElse("");
    int since = 0;
    while (history.contains(" " + (all - since) + ":")) {
      since++;
    }
    return since == 0 ? all : since;
  }

  /** Formats the attempt and the maximum for a log line. */
  public String describe(int attempt) {
    return attempt + (maxAttempts == UNLIMITED ? "" : " of " + maxAttempts);
  }

  /** Returns whether the application has named this failure, or a cause, as not to be retried. */
  public boolean givesUpOn(Throwable failure) {
    return CauseChain.of(failure)
        .anyMatch(cause -> notRetried.stream().anyMatch(type -> type.isInstance(cause)));
  }

  /** Returns the delay before the next delivery; empty for the default delays. */
  public Optional<Duration> backOffAfter(int attempt) {
    return backOffs.isEmpty()
        ? Optional.empty()
        : Optional.of(backOffs.get(Math.clamp(attempt, 1, backOffs.size()) - 1));
  }
}
