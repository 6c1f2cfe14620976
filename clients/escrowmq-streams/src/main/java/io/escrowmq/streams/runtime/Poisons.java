package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles an event or a timer that has failed three times. Not thread-safe.
 */
final class Poisons {
  private static final Logger log = LoggerFactory.getLogger(Poisons.class);
  private static final int LONGEST_CAUSE = 1_000;

  /**
   * The maximum size that the broker adds to a dead letter.
   */
  private static final int LETTER_OVERHEAD_BYTES = 34 << 10;

  private final Settings settings;
  private final String application;

  /**
   * The steps for which a failure has been logged. Further failures are only counted.
   */
  private final Set<String> told = new HashSet<>();

  Poisons(Settings settings, String application) {
    this.settings = settings;
    this.application = application;
  }

  /**
   * Skips an event or turns it into a dead letter, if the settings or an operator's skip request allow it.
   * @param letter builds the dead letter from the cause; returns empty if the event cannot have one
   * @param bodyBytes the size of the dead letter's body, if it is a copy of a stored message
   * @return false if the task must be parked
   */
  boolean giveUp(
      Cycle cycle,
      Task task,
      String origin,
      Cycle.Failure failure,
      Function<String, Optional<Commit.Letter>> letter,
      int bodyBytes) {
    if (task.now.skip.equals(origin)) {
      task.now.skip = "";
    } else if (settings.poison() != Settings.Poison.SKIP) {
      Optional<Commit.Letter> kept =
          settings.poison() == Settings.Poison.LETTER
              ? letter.apply(describe(failure.cause()))
              : Optional.empty();
      if (kept.isEmpty()) {
        return false;
      }
      cycle.outputs.add(
          kept.get(),
          Math.min(
              Cycle.EVENT_BYTES, bodyBytes + kept.get().body().length + LETTER_OVERHEAD_BYTES));
    }
    task.now.failed++;
    if (told.add(failure.step())) {
      log.warn(
          "{} gives up an event in step {}, from {}; further ones are only counted",
          application,
          failure.step(),
          origin,
          failure.cause());
    }
    return true;
  }

  void park(Task task, String origin, Cycle.Failure failure) {
    task.now.stop =
        new TaskRow.Stop(
            failure.step(), origin, describe(failure.cause()), settings.clock().millis());
    log.error(
        "{} parks task {} in step {}, at {}. Its events wait until: ./mq streams resume {}",
        application,
        task.name(),
        failure.step(),
        origin,
        application,
        failure.cause());
  }

  /**
   * Describes the failure in one line, with its cause and the place where it was thrown.
   */
  private static String describe(Throwable failure) {
    StringBuilder text = new StringBuilder(failure.toString());
    if (failure.getCause() != null) {
      text.append("; caused by ").append(failure.getCause());
    }
    text.setLength(Math.min(text.length(), LONGEST_CAUSE));
    Stream.of(failure.getStackTrace())
        .filter(it ->
            !it.getClassName()
                .matches(
                    "(java|jdk|sun|tools\\.jackson|com\\.fasterxml|io\\.escrowmq\\.streams)\\..*"))
        .findFirst()
        .ifPresent(it -> text.append(", at ").append(it));
    return text.toString().replaceAll("\\p{Cntrl}+", " ");
  }
}
