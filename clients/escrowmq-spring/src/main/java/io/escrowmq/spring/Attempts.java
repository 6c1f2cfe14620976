package io.escrowmq.spring;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.DelayLevels;
import io.escrowmq.light.internal.Properties;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How often a message is delivered on which a listener fails.
 *
 * @param most the first delivery included; {@link #ENDLESS} if there is no end
 * @param pauses between them, the last one for all later ones; empty for the usual ones
 * @param notRetried failures after which there is no other delivery
 * @param ofDeadLetters whether messages come with the attempts of another listener counted
 */
record Attempts(
    int most,
    List<Duration> pauses,
    List<Class<? extends Throwable>> notRetried,
    boolean ofDeadLetters) {

  static final int ENDLESS = Integer.MAX_VALUE;

  /** All later messages of the queue wait as well. */
  static final Duration LONGEST_ORDERED_PAUSE = Duration.ofSeconds(30);

  /** A pause of a message without order is at least as long. */
  static final Duration SHORTEST_PAUSE = Duration.ofSeconds(1);

  /** The attempts after which the server made a copy: {@code number:time}, with blanks between. */
  private static final String HISTORY = "EMQ_FAILED_ATTEMPTS";

  Attempts(int most, List<Duration> pauses, List<Class<? extends Throwable>> notRetried) {
    this(most, pauses, notRetried, false);
  }

  /** With the usual pauses, which the server would choose by the count of both listeners. */
  static Attempts forDeadLetters(int most) {
    return new Attempts(most, DelayLevels.usualPauses(), List.of(), true);
  }

  /** At this delivery a failure makes a dead letter, as the server counts deliveries. */
  int limit() {
    return ofDeadLetters ? ENDLESS : most;
  }

  /** Which attempt of this listener a delivery is; the first one is 1. */
  int number(Received message) {
    int stored = Wire.stored(message).earlierAttempts();
    return message.attempt() - (ofDeadLetters ? stored - failuresSinceDeath(message, stored) : 0);
  }

  /**
   * The attempt at which a message died is missing in its history: those behind the gap came later.
   * If a server keeps no history, all attempts count, so that they end.
   */
  private static int failuresSinceDeath(Received letter, int all) {
    if (!letter.topic().equals(letter.property(Properties.RETRY_TOPIC).orElse(""))) {
      return 0;
    }
    String history = " " + letter.property(HISTORY).orElse("");
    int since = 0;
    while (history.contains(" " + (all - since) + ":")) {
      since++;
    }
    return since == 0 ? all : since;
  }

  /** For a log: which attempt of how many. */
  String describe(int attempt) {
    return attempt + (most == ENDLESS ? "" : " of " + most);
  }

  /** Whether another delivery may end better. */
  boolean areWorthwhile(Throwable failure) {
    return Causes.of(failure)
        .noneMatch(cause -> notRetried.stream().anyMatch(type -> type.isInstance(cause)));
  }

  /** When the message is to come again; empty for the usual pauses. */
  Optional<Duration> pauseAfter(int attempt, boolean ordered) {
    if (pauses.isEmpty()) {
      return Optional.empty();
    }
    Duration pause = pauses.get(Math.min(attempt, pauses.size()) - 1);
    return Optional.of(
        ordered && pause.compareTo(LONGEST_ORDERED_PAUSE) > 0 ? LONGEST_ORDERED_PAUSE : pause);
  }
}
