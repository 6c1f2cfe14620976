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

/** What is done about an event or a timer that has failed three times. For one thread. */
final class Poisons {
  private static final Logger log = LoggerFactory.getLogger(Poisons.class);
  private static final int LONGEST_CAUSE = 1_000;

  /** What the broker adds to a dead letter, at most. */
  private static final int LETTER_OVERHEAD_BYTES = 34 << 10;

  private final Settings settings;
  private final String application;

  /** One line for each step, and then only counts. */
  private final Set<String> told = new HashSet<>();

  Poisons(Settings settings, String application) {
    this.settings = settings;
    this.application = application;
  }

  /**
   * Gives an event up if that is wanted.
   *
   * @param letter makes its dead letter of the cause; empty if it can have none
   * @param bodyBytes of that letter, if it is a copy
   * @return false if its task has to be parked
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

  /** In one line, with its causes and where it was thrown. */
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
