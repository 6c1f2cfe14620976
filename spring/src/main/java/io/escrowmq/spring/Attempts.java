package io.escrowmq.spring;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;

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

  private static final long FIRST_ORDERED_PAUSE_MS = 1_000;

  /** The official client waits no longer before it delivers a message in order again. */
  static final Duration LONGEST_ORDERED_PAUSE = Duration.ofSeconds(30);

  /** A pause of a message without order is at least as long. */
  static final Duration SHORTEST_PAUSE = Duration.ofSeconds(1);

  /** To the server this is no pause of this client's, but one that grows with each delivery. */
  private static final int USUAL = 0;

  /** What every server has by number. Other pauses are told in milliseconds. */
  private static final List<Integer> SECONDS_BY_LEVEL =
      List.of(
          1, 5, 10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1200, 1800, 3600, 7200);

  /** The usual pauses begin with that of 10 s. */
  private static final int FIRST_USUAL = 2;

  /** The attempts after which the server made a copy: {@code number:time}, with blanks between. */
  private static final String HISTORY = "EMQ_FAILED_ATTEMPTS";

  Attempts(int most, List<Duration> pauses, List<Class<? extends Throwable>> notRetried) {
    this(most, pauses, notRetried, false);
  }

  /** With the usual pauses, which the server would choose by the count of both listeners. */
  static Attempts forDeadLetters(int most) {
    List<Duration> usual =
        SECONDS_BY_LEVEL.stream().skip(FIRST_USUAL).map(Duration::ofSeconds).toList();
    return new Attempts(most, usual, List.of(), true);
  }

  /** After so many further deliveries the server gives a message up by itself. */
  int mostRepeats() {
    return most == ENDLESS || ofDeadLetters ? ENDLESS : most - 1;
  }

  /** Which attempt of this listener a delivery is; the first one is 1. */
  int number(MessageExt message) {
    return 1 + (ofDeadLetters ? failuresSinceDeath(message) : message.getReconsumeTimes());
  }

  /**
   * The attempt at which a message died is missing in its history: those behind the gap came later.
   * If a server keeps no history, all attempts count, so that they end.
   */
  private static int failuresSinceDeath(MessageExt letter) {
    if (!letter.getTopic().equals(letter.getProperty(MessageConst.PROPERTY_RETRY_TOPIC))) {
      return 0;
    }
    String history = " " + Objects.requireNonNullElse(letter.getProperty(HISTORY), "");
    int all = letter.getReconsumeTimes();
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

  /** When the message is to come again, as the server is told that. */
  int delayLevel(int attempt) {
    if (pauses.isEmpty()) {
      return USUAL;
    }
    Duration pause = pause(attempt);
    int level = SECONDS_BY_LEVEL.indexOf((int) pause.toSeconds()) + 1;
    boolean exact = level > 0 && pause.toMillis() == pause.toSeconds() * 1_000;
    return exact ? level : (int) Math.min(pause.toMillis(), Integer.MAX_VALUE);
  }

  /** How long all later messages wait as well: short at first, 1 s, 2 s, 4 s, ... 30 s. */
  long orderedPauseMs(int attempt) {
    long most = LONGEST_ORDERED_PAUSE.toMillis();
    return pauses.isEmpty()
        ? Math.min(FIRST_ORDERED_PAUSE_MS << Math.min(attempt - 1, 10), most)
        : Math.min(pause(attempt).toMillis(), most);
  }

  private Duration pause(int attempt) {
    return pauses.get(Math.min(attempt, pauses.size()) - 1);
  }
}
